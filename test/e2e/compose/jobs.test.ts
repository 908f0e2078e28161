// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import type { PlacementView } from '../../../src/views/placement-view.ts'
import { eventually, untilMatch } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { commandOn } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { joinHosts, run, SHOP_FILE, untilSettled, up } from '../../support/lab/shop.ts'

/** Logs its start, waits while the file `hold` exists, and fails unless the file `ok` does. */
const SCRIPT =
  'echo ran >> /j/log; while [ -e /j/hold ]; do sleep 0.2; done; [ -e /j/ok ] || { echo no table; exit 3; }'

const idle = { image: BASE, command: 'sleep 1d', stop_signal: 'SIGKILL' }
const AFTER_JOB = { migrate: { condition: 'service_completed_successfully' } }

const shop = ({ release = 1, migrate = {}, app = {} } = {}) => ({
  services: {
    migrate: {
      ...idle,
      command: ['sh', '-c', SCRIPT],
      volumes: ['/srv/job:/j'],
      ...migrate,
    },
    app: { ...idle, environment: { RELEASE: release }, depends_on: AFTER_JOB, ...app },
  },
})

describe('a job', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  const sh = (script: string, host = h1): Promise<string> => host.exec(['sh', '-c', script])
  /** The runs since the last call. */
  const takeRuns = async (host = h1): Promise<number> =>
    Number(await sh('wc -l < /srv/job/log; : > /srv/job/log', host))
  const untilStarted = (host = h1) => untilMatch(() => sh('cat /srv/job/log', host), /ran/)
  const tryUp = async (file: object, ...args: string[]) => {
    await h1.write(SHOP_FILE, JSON.stringify(file))
    return commandOn(h1, ['up', '-f', SHOP_FILE, ...args])
  }
  const inspectApp = (format: string): Promise<string> =>
    h1.docker('inspect', '-f', format, 'shop-app-1')
  const jobView = async () => {
    const { replicas }: PlacementView = JSON.parse(await run(h1, 'ps', '--services', '--json'))
    return replicas.find(({ service }) => service === 'migrate')
  }

  before(async () => {
    lab = await openLab({ hosts: 2, images: [IMAGE, BASE] })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    for (const host of [h1, h2]) await sh('mkdir -p /srv/job && touch /srv/job/log', host)
  })
  after(() => lab?.close())

  test('that fails ends up with its exit code and last lines, and runs again at the next up', async () => {
    const { code, stderr } = await tryUp(shop())
    assert.equal(code, 1)
    assert.match(stderr, /migrate failed: exited with code 3\n\s+no table/)
    assert.match(stderr, /app does not run: cannot start: dependency migrate failed/)
    await sh('touch /srv/job/ok')
    await up(h1, shop())
    assert.equal(await takeRuns(), 2)
  })

  test('runs when it is named alone, and not for scale, a prune or a restart of the node', async () => {
    const startedAt = await inspectApp('{{.State.StartedAt}}')
    assert.equal((await tryUp(shop(), 'migrate')).code, 0)
    await h1.docker('container', 'prune', '-f')
    await h1.docker('restart', 'serfnode-host')
    await untilSettled(h1, 1)
    await run(h1, 'compose', '-f', SHOP_FILE, 'scale', 'app=2')
    assert.equal(await takeRuns(), 1)
    assert.equal(await inspectApp('{{.State.StartedAt}}'), startedAt)
    assert.equal((await jobView())?.status?.state, 'done')
  })

  test('is retried as often as the file says, and its failure keeps the old dependent', async () => {
    await sh('rm /srv/job/ok')
    const { code, stderr } = await tryUp(shop({ release: 2, migrate: { restart: 'on-failure:3' } }))
    assert.deepEqual([code, await takeRuns()], [1, 4])
    assert.match(stderr, /app was not updated and runs as before: dependency migrate failed/)
    assert.match(await inspectApp('{{.State.Running}} {{.Config.Env}}'), /^true .*RELEASE=1/)
  })

  test('that fails keeps a stopped dependent from starting, unless it is optional', async () => {
    await run(h1, 'stop', 'shop/app')
    assert.equal((await tryUp(shop())).code, 1)
    assert.equal(await inspectApp('{{.State.Running}}'), 'false')
    const depends_on = { migrate: { ...AFTER_JOB.migrate, required: false } }
    const { code, stderr } = await tryUp(shop({ app: { depends_on } }))
    assert.equal(code, 0, stderr)
    assert.match(stderr, /warning: app does not wait for a dependency: migrate failed/)
    assert.deepEqual([await inspectApp('{{.State.Running}}'), await takeRuns()], ['true', 2])
    await sh('touch /srv/job/ok')
  })

  test('runs its pre_start hooks before each run', async () => {
    const pre_start = [{ command: ['sh', '-c', 'echo hook >> /j/log'] }]
    for (const _ of [1, 2]) await up(h1, shop({ migrate: { pre_start } }))
    assert.equal(await sh('xargs < /srv/job/log; : > /srv/job/log'), 'hook ran hook ran')
  })

  test('whose container is removed while it runs is not started again', async () => {
    await sh('touch /srv/job/hold')
    const result = tryUp(shop({ migrate: { restart: 'on-failure' } }))
    await untilStarted()
    await h1.docker('rm', '-f', 'shop-migrate-1')
    assert.match((await result).stderr, /migrate failed: interrupted: its container was removed/)
    assert.equal(await takeRuns(), 1)
    await sh('rm /srv/job/hold')
  })

  test('restarts a dependent with restart: true when it is replaced, and only then', async () => {
    const app = { depends_on: { migrate: { ...AFTER_JOB.migrate, restart: true } } }
    const identify = async () => (await inspectApp('{{.Id}} {{.State.StartedAt}}')).split(' ')
    const first = await identify()
    await up(h1, shop({ app }))
    assert.deepEqual(await identify(), first)
    await up(h1, shop({ app, migrate: { environment: { NEW: 1 } } }))
    const [id, startedAt] = await identify()
    assert.deepEqual([id === first[0], startedAt === first[1], await takeRuns()], [true, false, 2])
  })

  test('has an unknown outcome while its host is off, and is not repeated when it returns', async () => {
    await joinHosts(h1, [h2])
    await run(h1, 'down', '-f', SHOP_FILE)
    await sh('touch /srv/job/hold /srv/job/ok', h2)
    const deploy = { placement: { constraints: ['node.hostname == h2'] } }
    const file = { name: 'other', ...shop({ migrate: { deploy } }) }
    const result = tryUp(file)
    await untilStarted(h2)
    await sh('sync', h2)
    await lab.kill('h2')
    const { code, stderr } = await result
    assert.equal(code, 1)
    assert.match(stderr, /migrate has not completed: outcome unknown: h2 is unreachable/)
    assert.match(await run(h1, 'ps'), /other\/migrate\.1 .* unknown .* h2 /)
    await lab.boot('h2')
    await eventually(async () =>
      assert.match(`${(await jobView())?.run?.state}`, /interrupted|failed/),
    )
    assert.deepEqual([await takeRuns(h1), await takeRuns(h2)], [0, 1])
  })
})
