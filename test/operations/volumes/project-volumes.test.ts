import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { describe, type TestContext, test } from 'node:test'
import type { DockerVolume } from '../../../src/drivers/docker/client.ts'
import { resolveDownProject, toDownTarget } from '../../../src/operations/down/down-target.ts'
import { isInVolumeScope, selectVolumes } from '../../../src/operations/volumes/project-volumes.ts'

const volume = (Name: string, Labels: Record<string, string> = {}) =>
  ({ Name, Labels }) as DockerVolume
const named = (name: string, project = 'shop') =>
  volume(name, { 'com.docker.compose.project': project })
const anonymous = (name: string, replica: string) => [
  volume(name),
  volume(`${name}-marker`, {
    'io.serfnode.left': name,
    'io.serfnode.target': '/data',
    'io.serfnode.replica': replica,
  }),
]

const VOLUMES = [
  named('shop_rows'),
  named('shop_shared'),
  named('shop_dropped'),
  named('blog_rows', 'blog'),
  ...anonymous('aaa', 'shop/db/1'),
  ...anonymous('bbb', 'shop/orphan/1'),
  ...anonymous('ccc', 'blog/db/1'),
]

const FILE = `
name: shop
services:
  db: { image: db, volumes: ['rows:/rows', 'shared:/shared', 'borrowed:/borrowed'] }
volumes:
  rows: {}
  shared: { external: true, name: shop_shared }
  borrowed: { name: blog_rows }
`

const deleted = async (t: TestContext, file: string | undefined, options: object) => {
  const cwd = await mkdtemp(join(tmpdir(), 'sntest-down-'))
  t.after(() => rm(cwd, { recursive: true }))
  if (file !== undefined) await writeFile(join(cwd, 'compose.yaml'), file)
  const context = { cwd, env: {}, stdin: Readable.from([]) } as never
  const flags = { services: [], volumes: true, ...options }
  const target = await toDownTarget(await resolveDownProject(flags, context), flags, 'all', context)
  return selectVolumes(VOLUMES, target.volumes!).map(({ name }) => name)
}

describe('down --volumes', () => {
  test("deletes the file's own volumes and the anonymous ones of its services", async (t) => {
    assert.deepEqual(await deleted(t, FILE, {}), ['shop_rows', 'aaa'])
  })

  test('follows the file when both the file and the project are given', async (t) => {
    const options = { projectName: 'shop', file: ['compose.yaml'] }
    assert.deepEqual(await deleted(t, FILE, options), ['shop_rows', 'aaa'])
  })

  test("deletes all of the project's volumes when only its name is given", async (t) => {
    assert.deepEqual(await deleted(t, undefined, { projectName: 'shop' }), [
      'shop_rows',
      'shop_shared',
      'shop_dropped',
      'aaa',
      'bbb',
    ])
  })

  test('with services, deletes only what those mount', async (t) => {
    const file = FILE.replace('services:', 'services:\n  web: { image: web }')
    assert.deepEqual(await deleted(t, file, { services: ['web'] }), [])
    assert.deepEqual(await deleted(t, file, { services: ['db'] }), ['shop_rows', 'aaa'])
  })

  test('refuses to guess the volumes of a service without the file', async (t) => {
    const options = { projectName: 'shop', services: ['db'] }
    await assert.rejects(deleted(t, undefined, options), /only the Compose file tells/)
  })

  test('keeps what the file in the folder marks as external, even then', async (t) => {
    assert.ok(!(await deleted(t, FILE, { projectName: 'shop' })).includes('shop_shared'))
  })
})

test('down -v forgets the lost volumes that it would have deleted, and no others', () => {
  const declared = { volumes: ['shop_rows', 'shop_shared'], services: ['db'] }
  const scope = { project: 'shop', external: ['shop_shared'], declared }
  const lost = [
    ...['shop_rows', 'shop_shared', 'shop_dropped'].map((name) => ({ name })),
    { name: 'aaa', number: 1 },
    { name: 'bbb', number: 1, service: 'orphan' },
    { name: 'ccc', number: 1, project: 'blog' },
  ].map((each) => ({ host: 'h1', state: 'lost' as const, project: 'shop', service: 'db', ...each }))
  assert.deepEqual(
    lost.flatMap((each) => (isInVolumeScope(each, scope) ? each.name : [])),
    ['shop_rows', 'aaa'],
  )
})
