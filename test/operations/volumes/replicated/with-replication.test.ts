import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { withReplication } from '../../../../src/operations/volumes/replicated/with-replication.ts'
import { loadProject } from '../../../spec/compose/load-project.ts'

const KEY = { 'x-serfnode': { replicated: true } }
const PLAIN = { name: 'shop_files', host: 'h1', state: 'used', project: 'shop' }
const COPIES = [1, 2, 3].map((n) => ({ ...PLAIN, name: `shop_files.copy.${n}`, host: `h${n}` }))
const ALL = 'web,files-copy,files-mount'

/** As `SELECTED: CHANGES`, or undefined if the request is as it came. */
const observe = async ({
  files = KEY as object,
  hosts = 3,
  volumes = [] as object[],
  stored = [] as string[],
  options = {},
  ...request
} = {}) => {
  const services = { web: { image: 'a', volumes: ['files:/files'] } }
  const project = await loadProject(JSON.stringify({ services, volumes: { files } }))
  const preview = { volume_hosts: stored.map((name) => ({ name, hosts: ['h1'] })) }
  const cluster = {
    hosts: ['h1', 'h2', 'h3'].slice(0, hosts).map((id) => ({ id, name: id, state: 'up' })),
    volumes,
  }
  const host = { get: async () => ({ records: [] }), post: async () => preview }
  const { selected, replication } = await withReplication(
    { project, narrowed: project, selected: ['web'], options, ...request } as never,
    { host, cluster } as never,
    async () => preview as never,
  )
  const { changes } = (replication ?? {}) as { changes?: { type: string }[] }
  return changes && `${selected}: ${changes.map(({ type }) => type)}`
}

describe('the request of an up', () => {
  test('is left as it is on one host, and without the key', async () => {
    assert.equal(await observe({ hosts: 1 }), undefined)
    assert.equal(await observe({ files: {}, volumes: [PLAIN], stored: ['shop_files'] }), undefined)
  })

  test('gets the two services of a volume only if that has copies afterwards', async () => {
    assert.equal(await observe(), `${ALL}: adopt`)
    assert.equal(await observe({ hosts: 2 }), 'web: ')
    assert.equal(await observe({ files: {}, volumes: COPIES }), 'web: release')
  })

  test('changes no volume for run, with --no-recreate, or while Compose has the project', async () => {
    for (const request of [
      { options: { oneOff: 'web' } },
      { options: { recreate: false } },
      { compose: {} },
    ])
      assert.equal(await observe(request), 'web: ')
  })

  test('finds a first copy that a killed up has left without a record', async () => {
    const stored = ['shop_files.copy.1']
    for (const volumes of [[], [{ ...PLAIN, state: 'lost' }], [{ ...PLAIN, name: 'other' }]])
      assert.equal(await observe({ files: {}, volumes, stored }), 'web: release')
  })
})
