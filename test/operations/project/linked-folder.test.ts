import assert from 'node:assert/strict'
import { mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { type TestContext, test } from 'node:test'
import { requireProject } from '../../../src/operations/project/find-project.ts'
import { serfnode } from '../../cli/harness.ts'
import { createStockedHost, serviceView } from '../../cli/stocked-host.ts'
import { PROJECT_LABEL } from '../../runtime/stocked-engine.ts'

const [OF_LINK, OF_TARGET] = ['shop x', 'v1 releases/x']

/** The shell is in `shop`, which links to `releases/v1`. */
const setUp = (t: TestContext, name?: string) => {
  const host = createStockedHost(t)
  const top = realpathSync(host.context().cwd)
  const cwd = join(top, 'releases/v1')
  mkdirSync(cwd, { recursive: true })
  symlinkSync(cwd, join(top, 'shop'))
  const services = { db: { image: 'app', volumes: ['../x:/x'] } }
  writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ name, services }))
  host.env['PWD'] = join(top, 'shop')
  const read = async (): Promise<string> => {
    const project = await requireProject({}, { ...host.context(), cwd }, 'up')
    return `${project.name} ${relative(top, project.services['db']?.volumes?.[0]?.source ?? '')}`
  }
  const addVolume = (project: string) =>
    host.docker.createVolume(`${project}_data`, { labels: { [PROJECT_LABEL]: project } })
  return { ...host, top, cwd, read, addVolume }
}

test('behind a symlink, the name and ../x follow the link', async (t) => {
  assert.equal(await setUp(t).read(), OF_LINK)
})

test('a PWD that names another folder is ignored', async (t) => {
  const { env, top, read } = setUp(t)
  env['PWD'] = top
  assert.equal(await read(), OF_TARGET)
})

const TRACES: Record<string, (host: ReturnType<typeof setUp>) => unknown> = {
  'a container': (host) => host.replica('v1/db/1'),
  'a named volume': (host) => host.addVolume('v1'),
  'an anonymous volume': (host) => host.leftover('data', 'v1/db/1'),
  'a service on another host': ({ answers }) =>
    Object.assign(answers, { '/v1/projects': { services: [serviceView('v1/db')] } }),
  'a volume on another host': ({ placement }) =>
    Object.assign(placement, { volumes: [{ project: 'v1' }] }),
}

for (const [trace, leave] of Object.entries(TRACES)) {
  test(`a project with ${trace} under the name of the target keeps that name and its paths`, async (t) => {
    const host = setUp(t)
    await host.startNode()
    await leave(host)
    assert.equal(await host.read(), OF_TARGET)
  })
}

test('if both names have volumes, the deployed one counts, or else the user chooses', async (t) => {
  const { addVolume, replica, read } = setUp(t)
  await Promise.all(['shop', 'v1'].map(addVolume))
  await assert.rejects(read(), /both of its names have volumes/)
  await replica('shop/db/1')
  assert.equal(await read(), OF_LINK)
})

test('a named project keeps a ../x that only the target has, or that it mounts', async (t) => {
  const { top, read, docker } = setUp(t, 'app')
  mkdirSync(join(top, 'releases/x'))
  assert.equal(await read(), 'app releases/x')
  mkdirSync(join(top, 'x'))
  assert.equal(await read(), 'app x')
  docker.listContainers = async () => [{ Mounts: [{ Source: join(top, 'releases/x') }] }] as never
  assert.equal(await read(), 'app releases/x')
})

test('config needs no engine behind a symlink', async (t) => {
  const { cwd, env } = setUp(t)
  const docker = () => Promise.reject(new Error('no engine'))
  assert.match((await serfnode(['config'], { cwd, env, docker })).stdout, /^name: shop$/m)
})
