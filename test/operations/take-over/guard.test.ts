import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import type { ProjectOptions } from '../../../src/operations/project/find-project.ts'
import {
  type CommandSubject,
  findComposeConflict,
} from '../../../src/operations/take-over/guard.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { createStockedHost, serviceView } from '../../cli/stocked-host.ts'
import { PROJECT_LABEL } from '../../runtime/stocked-engine.ts'
import { composeLabels } from './compose-labels.ts'

const FILE = JSON.stringify({
  name: 'shop',
  services: {
    db: { image: 'app', volumes: ['./data:/files'] },
    web: { image: 'app' },
    tool: { image: 'app', profiles: ['x'] },
  },
})
const REFUSAL = /shop is run by Docker Compose.*up --take-over/s

const withCompose = async (t: TestContext, { key = 'shop/db/1', isStopped = false } = {}) => {
  const host = createStockedHost(t, FILE)
  await host.run(key.replaceAll('/', '-'), composeLabels(key), {
    isStopped,
    mounts: ['shop_data:/data'],
  })
  return host
}

const LINES = [
  ...'stop,down -v,start,restart,kill,rm -f,pause,unpause,ps,logs,top,images,volumes,wait db,port db 80,exec db true,cp db:/a b,scale db=2,create,run db,up -d,up -d -y,-p shop stop'
    .split(',')
    .map((line) => `compose ${line}`),
  ...'up,up -y,down,down -p shop,stop db,stop shop-db-1,start,restart shop,scale db=2,exec db.1 true,logs shop/db,history,rollback db,move db,promote db,explain db,jobs run db'.split(
    ',',
  ),
  ...['convert ./data', 'copy db', 'export shop', 'export shop_data'].map(
    (line) => `volume ${line}`,
  ),
]

for (const line of LINES) {
  test(`${line} fails while Compose has the project, running or stopped`, async (t) => {
    for (const isStopped of [false, true])
      await (await withCompose(t, { isStopped })).refuses(line, REFUSAL)
  })
}

test('ps is about all projects, and only warns', async (t) => {
  assert.match(await (await withCompose(t)).succeed('ps'), /run by Docker Compose/)
})

test('config works for a project of Compose', async (t) => {
  await (await withCompose(t)).succeed('compose config')
})

test('other projects, ended one-offs and stopped services of other profiles refuse nothing', async (t) => {
  for (const key of ['blog/db/1', 'shop/db', 'shop/tool/1'])
    await (await withCompose(t, { key, isStopped: true })).succeed('compose stop')
})

test('a container is not of Compose just because Compose has built its image', async (t) => {
  const host = createStockedHost(t, FILE)
  await host.run('by-hand', { [PROJECT_LABEL]: 'shop' })
  await host.succeed('compose stop')
})

test('a node that Compose has started can be stopped', async (t) => {
  const host = createStockedHost(t, FILE)
  await host.run('shop-db-1', { ...composeLabels('shop/db/1'), [LABEL.image]: '1' })
  host.docker.readText = async () => undefined
  assert.deepEqual(await host.stops('stop shop-db-1 --time 1'), ['shop-db-1'])
})

test('beside a deployed project, only a running container of Compose refuses commands', async (t) => {
  const host = await withCompose(t)
  await host.startNode()
  host.answers['/v1/projects'] = { services: [serviceView('shop/db')] }
  await host.refuses('compose stop', REFUSAL)
  await host.docker.stopContainer('shop-db-1', { timeoutS: 1 })
  await host.succeed('compose stop')
})

test('a take-over that was killed has to be finished first', async (t) => {
  const host = createStockedHost(t, FILE)
  await host.run('journal', { [PROJECT_LABEL]: 'shop', [LABEL.helper]: 'take-over' })
  for (const line of ['up', 'down -v']) await host.refuses(line, /has not finished/)
})

for (const [key, flags, reason] of [
  ['shop/db/1', ' web', /would not be started again: shop-db-1/],
  ['shop/tool/1', '', /shop-tool-1.*--profile/s],
  ['shop/old/1', '', /not in the file: shop-old-1.*--remove-orphans/s],
  ['shop/db', '', /one-off.*docker stop shop-db/s],
  ['shop/db/1', ' -V', /cannot be combined/],
  ['shop/db/1', ' --no-start', /cannot be combined/],
] as const) {
  test(`up --take-over${flags} is refused while Compose runs ${key}`, async (t) => {
    await (await withCompose(t, { key })).refuses(`up --take-over${flags}`, reason)
  })
}

/** Why the guard refuses a command about `names`, if it does. */
const findConflict = async (
  host: ReturnType<typeof createStockedHost>,
  subject: CommandSubject,
  options: ProjectOptions = {},
) => (await findComposeConflict(subject, options, host.context()))?.message

test('a command about something else than the containers of Compose goes on', async (t) => {
  const host = await withCompose(t)
  await host.run('blog-api-1', composeLabels('blog/api/1'), { mounts: ['shared:/data'] })
  for (const name of ['web', 'shop/web', 'api', 'blog', 'shop_data'])
    assert.equal(await findConflict(host, { names: [name] }), undefined, name)
  assert.equal(await findConflict(host, { names: ['shared'], takesVolumes: true }), undefined)
  assert.match(String(await findConflict(host, { names: ['web', 'blog/api'] })), /^project blog/)
})

test('a service of Compose whose name ends like a replica is recognized', async (t) => {
  const host = await withCompose(t, { key: 'shop/php8.2/1' })
  assert.match(String(await findConflict(host, { names: ['php8.2'] })), /^project shop/)
})

test('the profiles of this file say nothing about another project', async (t) => {
  const host = await withCompose(t, { key: 'blog/api/1', isStopped: true })
  assert.match(String(await findConflict(host, { names: ['blog/api'] })), /^project blog/)
})

test('a running container of Compose refuses commands, whatever its profile', async (t) => {
  for (const key of ['shop/tool/1', 'shop/db'])
    await (await withCompose(t, { key })).refuses('compose stop', REFUSAL)
})

test('a node that Compose has started refuses a command that is not about nodes', async (t) => {
  const host = createStockedHost(t, FILE)
  await host.run('shop-db-1', { ...composeLabels('shop/db/1'), [LABEL.image]: '1' })
  await host.refuses('down', REFUSAL)
})

test('a file that cannot be read leaves -p to name the project', async (t) => {
  const host = await withCompose(t)
  const file = ['missing.yaml']
  assert.equal(await findConflict(host, { names: [] }, { file }), undefined)
  const conflict = await findConflict(host, { names: [] }, { file, projectName: 'shop' })
  assert.match(String(conflict), /^project shop/)
})

test('without a node, only a replica of the same project makes a stopped container a leftover', async (t) => {
  const host = await withCompose(t, { isStopped: true })
  await host.replica('shop2/db/1')
  await host.refuses('compose stop', REFUSAL)
  await host.replica('shop/web/1')
  assert.equal(await findConflict(host, { names: [] }), undefined)
})

test('without containers of Compose, the guard reads no file', async (t) => {
  const host = createStockedHost(t, FILE)
  await host.replica('shop/db/1')
  const read: unknown[] = []
  const options = new Proxy({}, { get: (_, key) => void read.push(key) })
  assert.deepEqual([await findConflict(host, { names: [] }, options), read], [undefined, []])
})
