import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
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
  await host.run('shop-db-1', { ...composeLabels('shop/db/1'), [LABEL.image]: '1.18.0' })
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
