// @test tier=fast needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import type { SupervisorPayload } from '../../../src/events/bus/supervisor-payload.ts'
import type { EventRecord } from '../../../src/events/bus/types.ts'
import { testCluster, untilMembers } from '../../support/cluster.ts'
import { docker, tryDocker } from '../../support/docker.ts'
import { untilReceivingEvents } from '../../support/event-readiness.ts'
import { eventHistory, untilEvent } from '../../support/events.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { BASE } from '../../support/images.ts'
import { inside } from '../../support/inside.ts'
import { countLines, killServices, untilLogged, untilReconnected } from '../../support/node.ts'

/** How late an event may arrive, and time for several attempts. */
const [MAX_DELAY_MS, RETRY_FOR_MS] = [60_000, 240_000]

const cluster = testCluster('events')
let shop: string
let other: string
const app = cluster.child('shop', 'app')

before(async () => {
  shop = await cluster.start('shop', {
    role: 'shop',
    yml: JSON.stringify({
      children: {
        app: { image: BASE, command: 'sleep 1d', init: true },
        loop: { image: BASE, command: ['sh', '-c', 'sleep 0.05; exit 3'] },
      },
    }),
  })
  other = await cluster.start('other', { role: 'other' })
  await untilMembers(shop, 2)
  await untilMembers(other, 2)
  await untilEvent(other, ({ type }) => type === 'start')
  await untilEvent(shop, (record) => memberRoles([record], 'member-join').includes('other'))
  await eventually(async () => {
    assert.equal(await docker('inspect', '-f', '{{.State.Running}}', app), 'true')
  })
  await untilReceivingEvents(docker, [other])
})
after(() => cluster[Symbol.dispose]())

const isNamed = (name: string) => (record: EventRecord) => record.name === name
const count = (records: EventRecord[], test: (record: EventRecord) => boolean): number =>
  records.filter(test).length
const memberRoles = (records: EventRecord[], type: EventRecord['type']): string[] =>
  records
    .filter((record) => record.type === type)
    .flatMap(({ members }) => members?.map(({ role }) => role) ?? [])
    .sort()

describe('the event history of a node', () => {
  test('has one start, the member events, and emitted events with their origin', async () => {
    await docker('exec', app, 'sh', '-c', `echo '["deploy", {"v": 7}]' > /serfnode/parent`)
    const remoteHistory = await untilEvent(other, isNamed('deploy'))
    const localHistory = await untilEvent(shop, isNamed('deploy'))
    const [local, remote] = [localHistory, remoteHistory].map((records) =>
      records.find(isNamed('deploy')),
    )
    assert.match(local?.origin ?? '', /^shop-/)
    assert.deepEqual([local?.via, local?.payload, remote?.origin], ['pipe', '{"v":7}', undefined])
    assert.equal(local?.id, remote?.id)
    assert.deepEqual(memberRoles(localHistory, 'member-join'), ['other', 'shop'])
    assert.equal(
      count(remoteHistory, ({ type }) => type === 'start'),
      1,
    )
    assert.deepEqual(
      localHistory.map(({ index }) => index),
      localHistory.map((_, position) => position + 1),
    )
  })

  test('continues after the agent is killed, without duplicates', async () => {
    const before = await eventHistory(other)
    await untilReconnected(other, () => killServices(other, 'agent'))
    await inside(shop, 'serfnode', 'event', 'after', 'the kill')
    const records = await untilEvent(other, isNamed('after'))
    assert.deepEqual(records.slice(0, before.length), before)
    const isOnce = ({ type }: EventRecord) => type === 'member-join' || type === 'start'
    const duplicates = records.slice(before.length).filter(isOnce)
    assert.deepEqual(duplicates, [], 'no member joined anew, no second start')
  })

  test('records exactly the membership changes that happened while the agent was down', async () => {
    const third = await cluster.start('third', { role: 'third' })
    await untilMembers(other, 3)
    await untilEvent(other, (record) => memberRoles([record], 'member-join').includes('third'))
    const before = (await eventHistory(other)).length
    // The agent is down while the third node leaves.
    await inside(other, 's6-svc', '-wD', '-d', '/run/service/agent')
    await docker('stop', third)
    await untilMembers(other, 2)
    await inside(other, 's6-svc', '-u', '/run/service/agent')
    const records = await untilEvent(other, ({ type }) => type === 'member-leave')
    const since = records.slice(before).filter(({ type }) => type !== 'user')
    assert.deepEqual(memberRoles(since, 'member-leave'), ['third'])
    assert.deepEqual(memberRoles(since, 'member-join'), [])
  })

  test('continues after Serf is killed, without duplicates', async () => {
    await inside(shop, 'serfnode', 'event', 'once', 'only')
    await untilEvent(other, isNamed('once'))
    await untilReconnected(other, () => killServices(other, 'serf'))
    await untilMembers(other, 2)
    await inside(shop, 'serfnode', 'event', 'afterwards')
    const records = await untilEvent(other, isNamed('afterwards'))
    const ids = records.filter(({ type }) => type === 'user').map(({ id }) => id)
    assert.deepEqual(ids, [...new Set(ids)])
  })

  test('of a new node has no event from before it joined, whichever node initiates the join', async () => {
    await inside(shop, 'serfnode', 'event', 'long-ago')
    const names = ['new-1', 'new-2', 'new-3']
    const nodes = await Promise.all(names.map((name) => cluster.start(name, { role: 'new' })))
    for (const node of nodes) await untilMembers(node, 5)
    await untilReceivingEvents(docker, nodes)
    await inside(shop, 'serfnode', 'event', 'now')
    for (const node of nodes) {
      const history = await untilEvent(node, isNamed('now'))
      assert.equal(count(history, isNamed('long-ago')), 0, node)
    }
    await docker('stop', ...nodes)
  })

  test('can be followed, and started at an index or a time', async () => {
    const last = (await eventHistory(shop)).at(-1)?.index ?? 0
    const line = 'serfnode events --follow --json --since "$0" >/tmp/followed 2>&1 & echo $!'
    const follower = await inside(shop, 'sh', '-c', line, String(last))
    await inside(other, 'serfnode', 'event', 'live')
    await untilEvent(shop, isNamed('live'))
    const first = await eventually(async () =>
      JSON.parse(await inside(shop, 'head', '-n', '1', '/tmp/followed')),
    )
    await inside(shop, 'sh', '-c', `kill ${follower}`)
    assert.ok(first.index > last)
    assert.match(await inside(shop, 'serfnode', 'events', '--since', '10m'), /user {2}live/)
    assert.doesNotMatch(await inside(shop, 'serfnode', 'events', '--since', '1ms'), /live/)
    const wrong = await tryDocker(['exec', shop, 'serfnode', 'events', '--since', 'soon'])
    assert.equal(wrong.code, 2)
  })
})

describe('the event `supervisor`', () => {
  const supervisorEvents = (records: EventRecord[], child: string): SupervisorPayload[] =>
    records
      .filter(isNamed('supervisor'))
      // Serf guarantees no order, but its Lamport clock gives one.
      .sort((a, b) => (a.ltime ?? 0) - (b.ltime ?? 0))
      .map(({ payload }) => JSON.parse(payload ?? ''))
      .filter(({ processname }) => processname === child)

  const states = (records: EventRecord[], child: string): string[] =>
    supervisorEvents(records, child).map(
      ({ from_state, eventname }) => `${from_state} ${eventname.slice(14)}`,
    )

  test('tells every node when a child exits and restarts, with the fields of 2015', async () => {
    await untilMatch(async () => states(await eventHistory(shop), 'app').join(), /RUNNING$/)
    // On a busy machine a short-lived state may be skipped. Then kill the child again.
    const records = await eventually(
      async () => {
        const before = new Set((await eventHistory(shop)).map(({ id }) => id))
        const since = async () => (await eventHistory(other)).filter(({ id }) => !before.has(id))
        await docker('kill', app)
        await untilMatch(async () => states(await since(), 'app').join(), /RUNNING$/)
        const received = await since()
        const expectedStates = ['RUNNING EXITED', 'EXITED STARTING', 'STARTING RUNNING']
        assert.deepEqual(states(received, 'app'), expectedStates)
        return received
      },
      { within: RETRY_FOR_MS },
    )
    const { id } = JSON.parse(await inside(shop, 'cat', '/me.json'))
    const [exited, starting, running] = supervisorEvents(records, 'app').slice(-3)
    assert.deepEqual(
      [exited?.node, exited?.groupname, exited?.expected, starting?.tries],
      [id, 'app', 0, 1],
    )
    assert.ok((running?.pid ?? 0) > 1)
  })

  test('tells other nodes that a child was stopped with its node', async () => {
    let attempts = 0
    // A stopping node waits only briefly for its last events to be sent. On a busy machine, try with another.
    await eventually(
      async () => {
        const last = `last-${attempts++}`
        const child = { image: BASE, command: 'sleep 1d', init: true }
        const yml = JSON.stringify({ children: { [last]: child } })
        const leaving = await cluster.start(last, { role: 'leaving', yml })
        const receivedStates = async () => states(await eventHistory(other), last)
        await untilMatch(async () => (await receivedStates()).join(), /RUNNING$/)
        await docker('stop', leaving)
        const expectedStates = ['RUNNING STOPPING', 'STOPPING STOPPED']
        const assertStopped = async () =>
          assert.deepEqual((await receivedStates()).slice(-2), expectedStates)
        await eventually(assertStopped, { within: MAX_DELAY_MS, every: 100 })
      },
      { within: RETRY_FOR_MS },
    )
  })

  test('is rate-limited in a crash loop', async () => {
    const restarts = async (): Promise<number> =>
      JSON.parse(await inside(shop, 'cat', '/run/serfnode/status.json')).children[1].restarts
    await eventually(async () => assert.equal((await restarts()) >= 5, true))
    const looped = supervisorEvents(await eventHistory(shop), 'loop')
    assert.ok(looped.length >= 1 && looped.length <= 6, JSON.stringify(looped))
    assert.equal(looped.find(({ expected }) => expected !== undefined)?.expected ?? 0, 0)
  })
})

describe('the event rate limit', () => {
  test('lets a burst of 50 through, and refuses and logs each further event', async () => {
    const alone = await cluster.start('alone', {
      role: 'alone',
      env: { SERFNODE_CLUSTER: `${cluster.cluster}-alone` },
    })
    await untilLogged(alone, /other nodes now see the service/)
    // In one write: every second in between would allow ten more.
    const lines = Array.from({ length: 80 }, (_, position) => `["burst", ${position}]\n`).join('')
    await inside(alone, 'sh', '-c', 'printf %s "$0" > /serfnode/parent', lines)
    const log = await untilLogged(alone, /ignored more invalid lines/)
    const loggedSingly = countLines(log, /a node can send 10 events a second, 50 at once/)
    const loggedInSummary = Number(
      /"lines":(\d+),"msg":"event pipe: ignored more invalid lines/.exec(log)?.[1],
    )
    assert.ok(
      loggedSingly + loggedInSummary > 0 && loggedSingly + loggedInSummary <= 30,
      `${loggedSingly + loggedInSummary} were refused`,
    )
    // No event is dropped silently.
    const countDelivered = async () => count(await eventHistory(alone), isNamed('burst'))
    await untilEqual(countDelivered, 80 - loggedSingly - loggedInSummary)
  })
})
