// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { DIST } from '../../../scripts/setup/paths.ts'
import { untilEqual } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { killCommand } from '../../support/kill-command.ts'
import { signalCommand, spawnCommand } from '../../support/lab/command.ts'
import { engineSocket } from '../../support/lab/engine.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { run, untilSettled } from '../../support/lab/shop.ts'

type KillPoint = Parameters<typeof killCommand>[1]

/** Logs `NAME EVENT VERSION`, and waits while /srv/marks/hold exists. */
const mark = (event: string) => ({
  command: [
    'sh',
    '-c',
    `echo $$NAME ${event} $$VERSION >>/marks/log; while test -e /marks/hold; do sleep 0.1; done`,
  ],
})

const service = (NAME: string, VERSION: number, rest: object = {}) => ({
  image: BASE,
  command: 'sleep 1d',
  stop_signal: 'SIGKILL',
  environment: { NAME, VERSION },
  volumes: ['/srv/marks:/marks', '/data'],
  post_start: [mark('starts')],
  ...rest,
})

const shop = (db: number, web: number) => ({
  db: service('db', db),
  web: service('web', web, {
    depends_on: { db: { condition: 'service_started', restart: true } },
    pre_stop: [mark('stops')],
  }),
})

describe('operations on replicas', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let cwd: string
  const write = (services: object, rest: object = {}) =>
    writeFile(join(cwd, 'compose.yaml'), JSON.stringify({ name: 'shop', services, ...rest }))
  const command = async (line: string, point: KillPoint = {}) =>
    killCommand(['node', join(DIST, 'cli.cjs'), ...line.split(' ')], {
      ...point,
      cwd,
      upstream: engineSocket(await h1.pid()),
    })
  const succeed = async (line: string): Promise<void> => {
    const { code, output } = await command(line)
    assert.equal(code, 0, output)
  }
  const marks = async () => (await h1.exec(['cat', '/srv/marks/log'])).split('\n').filter(Boolean)
  const clearMarks = () => h1.write('/srv/marks/log', '')
  const expectMarks = async (...expected: string[]): Promise<void> => {
    await untilEqual(marks, expected)
    await clearMarks()
  }
  const release = () => h1.exec(['rm', '-f', '/srv/marks/hold'])
  /** Kills the command during its first hook, which goes on until `release`. */
  const killInHook = async (line: string): Promise<void> => {
    await h1.write('/srv/marks/hold', '')
    const { wasKilled, output } = await command(line, {
      when: async () => (await marks()).length > 0,
    })
    assert.ok(wasKilled, output)
  }
  const inspectWeb = (format: string) => h1.docker('inspect', '-f', format, 'shop-web-1')

  before(async () => {
    cwd = await mkdtemp(join(tmpdir(), 'interrupted-'))
    lab = await openLab({ hosts: 1, images: [IMAGE, BASE] })
    h1 = lab.host('h1')
    await clearMarks()
    await write(shop(1, 1))
    await run(h1, 'up', '-f', join(cwd, 'compose.yaml'))
    await clearMarks()
  })
  after(async () => {
    await lab?.close()
    await rm(cwd, { recursive: true })
  })

  test('the host finishes a restart whose command is killed, in the same container', async () => {
    const id = await inspectWeb('{{.Id}}')
    await killInHook('restart web')
    await untilEqual(
      async () => /"restarting": ?true/.test((await command('ps --services --json')).output),
      true,
    )
    await release()
    await expectMarks('web stops 1', 'web starts 1')
    assert.equal(await inspectWeb('{{.Id}}'), id)
  })

  test('the host finishes a stop whose command is killed', async () => {
    await killInHook('stop web')
    await release()
    await untilEqual(() => inspectWeb('{{.State.Status}}'), 'exited')
    await succeed('stop web')
    await succeed('start web')
    await expectMarks('web stops 1', 'web starts 1')
  })

  test('the routes for children run the hooks of a replica', async () => {
    const { replicas } = await untilSettled(h1, 1)
    const child = encodeURIComponent(replicas.find((each) => each.service === 'web')!.status!.name)
    for (const action of ['stop', 'start', 'restart'])
      await h1.docker(
        'exec',
        'serfnode-host',
        'node',
        '-e',
        postScript(`/v1/children/${child}/${action}`),
      )
    assert.deepEqual(await marks(), ['web stops 1', 'web starts 1', 'web stops 1', 'web starts 1'])
    await clearMarks()
  })

  test("the dashboard's Restart runs them too", async (t) => {
    const page = await spawnCommand(h1, ['open', '--control', '--no-browser'], {})
    t.after(() => signalCommand(page, 'SIGKILL'))
    const [url] = await once(page.stdout, 'data')
    await h1.exec(['node', '--input-type=module', '-e', PRESS_RESTART, String(url).trim()])
    await expectMarks('web stops 1', 'web starts 1')
  })

  test('a repeated up restarts the dependents that a killed one has left, once', async () => {
    await write(shop(2, 1))
    await killInHook('up')
    await release()
    await succeed('up')
    await succeed('up')
    await expectMarks('db starts 2', 'web stops 1', 'web starts 1')
  })

  test('a repeated rollback completes a killed one, and undoes nothing', async () => {
    await write(shop(2, 2))
    await succeed('up')
    await clearMarks()
    await killInHook('rollback db web')
    await command('rollback db web', { when: (output) => /^(db|web)[:,] /m.test(output) })
    await release()
    await untilSettled(h1, 1)
    await succeed('rollback db web')
    assert.deepEqual((await marks()).sort(), ['db starts 1', 'web starts 1', 'web stops 2'])
  })

  test('up -V --remove-orphans arrives, though each attempt is killed a step later', async () => {
    await h1.docker('exec', 'shop-db-1', 'touch', '/data/old')
    await write({ db: service('db', 3) })
    let atStep = 0
    let result: Awaited<ReturnType<typeof command>>
    do result = await command('compose up -d -V --remove-orphans', { atStep: ++atStep })
    while (result.wasKilled)
    assert.equal(result.code, 0, result.output)
    assert.ok(atStep > 1)
    assert.equal(
      await h1.docker('ps', '-a', '-f', 'name=^shop-', '--format', '{{.Names}}'),
      'shop-db-1',
    )
    assert.equal(await h1.docker('exec', 'shop-db-1', 'sh', '-c', 'ls /data; echo $VERSION'), '3')
  })

  test('a restart that a handler asks for runs the hooks', async () => {
    await writeFile(join(cwd, 'restart.mjs'), RESTART_HANDLER)
    await write(shop(3, 3), {
      'x-serfnode': { handlers: { 'user:restart': { file: './restart.mjs' } } },
    })
    await succeed('up')
    await untilEqual(async () => (await command('handlers')).output.includes('restart.mjs'), true)
    await clearMarks()
    await run(h1, 'event', 'restart')
    await expectMarks('web stops 3', 'web starts 3')
  })
})

const RESTART_HANDLER = `
export default {
  async 'user:restart'(_, node) {
    const web = (await node.children()).find(({ name }) => name.includes('web'))
    await node.restartChild(web.name)
  },
}`

const postScript = (path: string): string => `
require('http').request({ socketPath: '/run/serfnode/control.sock', method: 'POST', path: '${path}' }, (response) => {
  process.exitCode = response.statusCode === 204 ? 0 : 1
  response.pipe(process.stderr)
}).end()`

/** Sends what the page sends, once it shows the replica. */
const PRESS_RESTART = `
const [base, code] = process.argv[1].split('/#code=')
const post = (path, body, session) => fetch(base + path, {
  method: 'POST',
  body: JSON.stringify(body),
  headers: { 'content-type': 'application/json', authorization: 'Bearer ' + session },
})
const { session } = await (await post('/session', { code })).json()
let news = ''
for await (const chunk of (await post('/news', {}, session)).body) {
  news += Buffer.from(chunk)
  if (!news.includes('replica/shop/web/1')) continue
  const response = await post('/act', { verb: 'restart', id: 'service/shop/web' }, session)
  console.error(await response.text())
  process.exit(response.ok ? 0 : 1)
}`
