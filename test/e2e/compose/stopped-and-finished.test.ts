// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import type { PlacementView } from '../../../src/views/placement-view.ts'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { commandOn } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { joinHosts, run, SHOP_FILE, up } from '../../support/lab/shop.ts'

const JOURNAL = '/srv/shop/journal'
const IDLE = 'sleep 1d & wait'

/** A service on h1 that writes `+name` to the journal when it starts, and `-name` at SIGTERM. */
const recording = (name: string, script: string, rest: object = {}) => ({
  image: BASE,
  command: [
    'sh',
    '-c',
    `note() { echo "$$1" >>/journal/lines; }; trap 'note -${name}; exit 0' TERM; note +${name}; ${script}`,
  ],
  volumes: [`${JOURNAL}:/journal`],
  ...rest,
})

const check = (test: string) => ({ test, interval: '300ms', retries: 1 })
const idle = { image: BASE, command: 'sleep 1d', stop_signal: 'SIGKILL' }
const onH2 = { deploy: { placement: { constraints: ['node.hostname == h2'] } } }

const SERVICES = {
  once: recording('once', 'exit 0', { restart: 'no' }),
  db: recording('db', `rm -f /ready; sleep 1; note ready; touch /ready; ${IDLE}`, {
    healthcheck: { ...check('test -e /ready'), retries: 200 },
  }),
  api: recording('api', `trap 'note hup' HUP; while :; do ${IDLE}; done`, {
    depends_on: { db: { condition: 'service_healthy', restart: true } },
  }),
  cache: { ...idle, ...onH2, volumes: ['/data'] },
  web: { ...idle, deploy: { replicas: 2 } },
}

describe('stopped and finished replicas on two hosts', { skip: noLab() }, () => {
  let lab: Lab
  let [h1, h2] = [] as unknown as [LabHost, LabHost]
  const compose = (...argv: string[]) => run(h1, 'compose', '-f', SHOP_FILE, ...argv)
  const tryCompose = (...argv: string[]) => commandOn(h1, ['compose', '-f', SHOP_FILE, ...argv])
  const define = (services: object) => h1.write(SHOP_FILE, JSON.stringify({ services }))
  const placement = async (): Promise<PlacementView> =>
    JSON.parse(await run(h1, 'ps', '--services', '--json'))
  const statusOf = async (name: string) =>
    (await placement()).replicas.find(({ service }) => service === name)?.status
  const containers = (host: LabHost, name: string): Promise<string> =>
    host.docker('ps', '-a', '-f', `name=shop-${name}-`, '--format', '{{.State}}')
  /** Returns the lines of the journal, and empties it. */
  const takeJournal = (): Promise<string> =>
    h1.exec(['sh', '-c', `xargs <${JOURNAL}/lines; : >${JOURNAL}/lines`])
  const untilJournal = async (expected: string): Promise<void> => {
    await untilEqual(() => h1.exec(['sh', '-c', `xargs <${JOURNAL}/lines`]), expected)
    await takeJournal()
  }

  before(async () => {
    lab = await openLab({ hosts: 2, images: [IMAGE, BASE] })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    await h1.write(`${JOURNAL}/lines`, '')
    await up(h1, { services: { once: SERVICES.once } })
    await untilJournal('+once')
    await joinHosts(h1, [h2])
  })
  after(() => lab?.close())

  test('create starts nothing, and start follows depends_on', async () => {
    await define(SERVICES)
    await compose('create')
    assert.deepEqual(
      [await containers(h1, 'api'), await containers(h2, 'cache')],
      ['created', 'created'],
    )
    await compose('start', 'api', 'cache', 'web')
    await untilJournal('+db ready +api')
  })

  test('restart takes dependents with restart: true along, unless --no-deps is given', async () => {
    await compose('restart', 'db')
    await untilJournal('-db +db ready -api +api')
    await compose('restart', '--no-deps', 'db')
    await untilJournal('-db +db ready')
  })

  test('kill -s only delivers the signal, and pause freezes until unpause', async () => {
    await compose('kill', '-s', 'HUP', 'api')
    await untilJournal('hup')
    await compose('pause', 'cache')
    assert.equal(await containers(h2, 'cache'), 'paused')
    await compose('unpause', 'cache')
    assert.equal(await containers(h2, 'cache'), 'running')
  })

  test('a running container that is removed is replaced', async () => {
    await h2.docker('exec', 'shop-cache-1', 'touch', '/data/kept')
    await h2.docker('rm', '-f', 'shop-cache-1')
    await untilEqual(() => containers(h2, 'cache'), 'running')
  })

  test('stop takes dependents first, and a prune changes no state', async () => {
    await compose('stop', 'db', 'api')
    assert.equal(await takeJournal(), '-api -db')
    await compose('kill', 'web')
    await h2.exec(['sh', '-c', 'docker stop shop-cache-1 && docker rm shop-cache-1'])
    const { since } = (await statusOf('once')) ?? {}
    for (const host of [h1, h2]) await host.docker('container', 'prune', '-f')
    await eventually(async () => {
      const { replicas } = await placement()
      assert.deepEqual(
        replicas.map(
          ({ service, status }) =>
            `${service} ${status?.state} ${status?.exit_code} ${status?.no_container}`,
        ),
        [
          'api stopped 0',
          'cache stopped 137',
          'db stopped 0',
          'once done 0',
          'web stopped 137',
          'web stopped 137',
        ].map((line) => `${line} true`),
      )
    })
    assert.equal((await statusOf('once'))?.since, since)
  })

  test('they are not started elsewhere when their host is lost, nor when it is back', async () => {
    await lab.kill('h2')
    await eventually(async () =>
      assert.ok((await placement()).hosts.some(({ state }) => state === 'gone')),
    )
    const { code, stderr } = await tryCompose('start', 'cache')
    assert.equal(code, 1)
    assert.match(stderr, /shop\/cache\.1 .*h2/)
    await lab.boot('h2')
    await h1.docker('restart', 'serfnode-host')
    await eventually(async () => {
      const { hosts, replicas } = await placement()
      assert.deepEqual(
        hosts.map(({ state }) => state),
        ['up', 'up'],
      )
      assert.deepEqual(
        replicas.filter(({ status, moving }) => moving || !status?.no_container),
        [],
      )
    })
    for (const host of [h1, h2]) assert.equal(await containers(host, '[a-z]*'), '')
    assert.equal(await takeJournal(), '')
  })

  test('start brings a pruned replica back with its anonymous volume', async () => {
    assert.equal(await run(h1, 'start', 'shop/cache'), 'shop-cache-1')
    assert.equal(await h2.docker('exec', 'shop-cache-1', 'ls', '/data'), 'kept')
  })

  test('what rm removes stays removed until up, and -v deletes its volume', async () => {
    assert.match((await tryCompose('rm', '-s', 'cache')).stderr, /--force/)
    await compose('rm', '-fv', 'cache')
    assert.equal(await containers(h2, 'cache'), '')
    assert.match((await tryCompose('start', 'cache')).stderr, /was removed/)
    await compose('up', '-d', 'cache')
    assert.equal(await h2.docker('exec', 'shop-cache-1', 'ls', '/data'), '')
  })

  test('up starts stopped and finished services again', async () => {
    await compose('up', '-d', 'api')
    await untilJournal('+db ready +api')
    await compose('up', '-d', 'once')
    await untilJournal('+once')
  })

  test('stop works on a replica that keeps crashing, and on one that waits for it', async () => {
    const crashing = {
      image: BASE,
      command: 'false',
      restart: 'always',
      healthcheck: check('false'),
    }
    const waiting = { ...idle, depends_on: { crashing: { condition: 'service_healthy' } } }
    await define({ ...SERVICES, crashing, waiting })
    assert.equal((await tryCompose('up', '-d', 'waiting')).code, 1)
    await compose('stop', 'crashing', 'waiting')
    const [first, second] = [await statusOf('crashing'), await statusOf('waiting')]
    assert.deepEqual([first?.state, first?.exit_code], ['stopped', 1])
    assert.deepEqual([second?.state, second?.exit_code], ['stopped', undefined])
  })

  test('an unhealthy replica is restarted as restart_unhealthy says', async () => {
    const sick = recording('sick', IDLE, {
      restart: 'no',
      healthcheck: check('mkdir /tmp/once'),
      'x-serfnode': { restart_unhealthy: { after: '1s', times: 1 } },
    })
    await define({ ...SERVICES, sick })
    await tryCompose('up', '-d', 'sick')
    await untilJournal('+sick -sick +sick')
  })

  test('stop says so if the host of a running replica is away', async () => {
    await lab.kill('h2')
    await eventually(async () =>
      assert.ok((await placement()).hosts.some(({ state }) => state === 'gone')),
    )
    const { code, stderr } = await tryCompose('stop', 'cache', 'sick')
    assert.equal(code, 1)
    assert.match(stderr, /shop\/cache\.1 .*h2/)
    assert.equal(await containers(h1, 'sick'), 'exited')
  })

  test('wait returns the exit code, also after a prune, and can remove the project', async () => {
    const tests = recording('tests', 'until test -e /journal/go; do sleep 0.1; done; exit 7', {
      restart: 'no',
    })
    await define({ ...SERVICES, tests })
    await compose('up', '-d', 'tests')
    const waited = tryCompose('wait', 'tests')
    await h1.write(`${JOURNAL}/go`, '')
    assert.equal((await waited).code, 7)
    await h1.docker('container', 'prune', '-f')
    await eventually(async () => assert.ok((await statusOf('tests'))?.no_container))
    const { code, stdout } = await tryCompose('wait', '--down-project', 'tests')
    assert.deepEqual(
      [code, stdout.trim()],
      [7, 'container "shop-tests-1" exited with status code 7'],
    )
    assert.equal(await containers(h1, '[a-z]*'), '')
  })
})
