// @test tier=fast needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { control } from '../../support/api.ts'
import {
  containerAddress,
  testCluster,
  untilMembers,
  untilResolved,
  untilState,
} from '../../support/cluster.ts'
import { docker, inspect } from '../../support/docker.ts'
import { untilEqual, untilMatch } from '../../support/eventually.ts'
import { BASE } from '../../support/images.ts'
import { inside, tryInside } from '../../support/inside.ts'
import { containerId, readChildStatus, untilChild } from '../../support/node.ts'

const CHECK = { test: 'test ! -e /tmp/ill', interval: '1s', timeout: '20s', retries: 1 }
const sleeper = { image: BASE, command: 'sleep 1d', init: true }

describe('a child with a health check', () => {
  const cluster = testCluster('ill')
  const app = cluster.child('web', 'app')
  const yml = JSON.stringify({
    children: {
      app: { ...sleeper, expose: ['80'], healthcheck: CHECK, restart_unhealthy: 'never' },
      log: { ...sleeper, depends_on: { app: { condition: 'service_healthy' } } },
    },
  })
  const twoServices = JSON.stringify({
    children: {
      app: { ...sleeper, expose: ['80'], healthcheck: CHECK, restart_unhealthy: 'never' },
      stats: { ...sleeper, expose: ['9100'] },
    },
  })
  let other = ''

  const listServices = async (role: string): Promise<{ ports: object }[]> =>
    JSON.parse((await control(other, `/v1/services?role=${role}`)).text).services
  const listPorts = async (role: string) => (await listServices(role)).map(({ ports }) => ports)

  before(async () => {
    other = await cluster.start('other', { role: 'other' })
    await cluster.start('web', { role: 'web', yml })
    await cluster.start('both', { role: 'both', yml: twoServices })
    await untilMembers(other, 3)
  })
  after(() => cluster[Symbol.dispose]())

  test('delays a dependent child until it is healthy', async () => {
    await untilResolved(other, 'web', await containerAddress(cluster.container('web')))
    const [first, second] = await Promise.all([inspect(app), inspect(cluster.child('web', 'log'))])
    assert.ok(Date.parse(first.State.StartedAt) < Date.parse(second.State.StartedAt))
  })

  test('is removed from the hosts file, DNS, the JSON files and the API while unhealthy', async () => {
    const web = cluster.container('web')
    await inside(app, 'touch', '/tmp/ill')
    await untilResolved(other, 'web', undefined)
    await untilEqual(() => listPorts('web'), [])
    await untilEqual(async () => (await tryInside(other, 'getent', 'ahosts', 'web.serf')).code, 2)
    const files = () => inside(other, 'cat', '/serfnodes_by_role.json')
    await untilEqual(async () => Object.keys(JSON.parse(await files())).sort(), ['both', 'other'])
    await untilMatch(() => inside(web, 'serfnode', 'ps'), /unhealthy for/)
    assert.match(await inside(web, 'serfnode', 'status'), /service +hidden, not healthy: app/)
    await inside(app, 'rm', '/tmp/ill')
    await untilResolved(other, 'web', await containerAddress(web))
  })

  test('withdraws only its own ports when a sibling is healthy', async () => {
    const [allPorts, remainingPorts] = [
      { '80/tcp': ['80'], '9100/tcp': ['9100'] },
      { '9100/tcp': ['9100'] },
    ]
    await untilEqual(() => listPorts('both'), [allPorts])
    await inside(cluster.child('both', 'app'), 'touch', '/tmp/ill')
    await untilEqual(() => listPorts('both'), [remainingPorts])
    await inside(cluster.child('both', 'app'), 'rm', '/tmp/ill')
    await untilEqual(() => listPorts('both'), [allPorts])
  })
})

describe('a child that stays unhealthy', () => {
  const cluster = testCluster('stays-ill')
  after(() => cluster[Symbol.dispose]())

  test('is restarted as often as configured', async () => {
    const restart_unhealthy = { after: '1s', times: 1 }
    const healthcheck = { ...CHECK, test: 'mkdir /tmp/once 2>&- || { echo no answer; false; }' }
    const yml = JSON.stringify({
      children: { app: { ...sleeper, healthcheck, restart_unhealthy } },
    })
    const node = await cluster.start('web', { role: 'web', yml })
    const { health } = await untilChild(node, 'app', { restarts: 1, state: 'running' })
    assert.notEqual(health?.status, 'healthy')
    await untilMatch(() => inside(node, 'serfnode', 'ps'), /unhealthy for \S+: "no answer"/)
    assert.equal((await readChildStatus(node, 'app')).restarts, 1)
  })
})

describe('a job', () => {
  const cluster = testCluster('job')
  const job = cluster.child('app', 'migrate')
  const yml = JSON.stringify({
    children: {
      migrate: { image: BASE, command: ['sh', '-c', 'echo run >>/runs'], restart: 'on-failure' },
      app: {
        ...sleeper,
        depends_on: { migrate: { condition: 'service_completed_successfully' } },
        expose: ['80'],
      },
      broken: {
        image: BASE,
        command: ['sh', '-c', 'echo no such table; exit 3'],
        restart: 'on-failure:2',
      },
    },
  })
  let node = ''
  before(async () => {
    node = await cluster.start('app', { role: 'app', yml })
  })
  after(() => cluster[Symbol.dispose]())

  test('is done after exit code 0, and then its dependents start', async () => {
    await untilChild(node, 'app', { state: 'running' })
    assert.equal((await readChildStatus(node, 'migrate')).state, 'done')
    const [ended, started] = await Promise.all([inspect(job), inspect(cluster.child('app', 'app'))])
    assert.ok(Date.parse(ended.State.FinishedAt) <= Date.parse(started.State.StartedAt))
  })

  test('that fails is retried as configured, and its last output is kept', async () => {
    const { restarts, last_reason, last_lines } = await untilChild(node, 'broken', {
      state: 'failed',
    })
    assert.deepEqual([restarts, last_reason], [2, 'exited with code 3'])
    assert.deepEqual(last_lines?.at(-1), 'no such table')
  })

  test('does not run again after a node restart, and its dependents start at once', async () => {
    const [id, { State }] = [await containerId(job), await inspect(job)]
    await docker('restart', node)
    await untilState(cluster.child('app', 'app'), 'running')
    await untilChild(node, 'app', { state: 'running' })
    assert.equal((await readChildStatus(node, 'migrate')).state, 'done')
    assert.deepEqual(
      [await containerId(job), (await inspect(job)).State.StartedAt],
      [id, State.StartedAt],
    )
  })
})
