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

/** How late an event may be, and time for several tries. */
const [LATE_MS, AGAIN_MS] = [60_000, 240_000]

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
  await untilEvent(shop, (one) => names([one], 'member-join').includes('other'))
  await eventually(async () => {
    assert.equal(await docker('inspect', '-f', '{{.State.Running}}', app), 'true')
  })
  await untilReceivingEvents(docker, [other])
})
after(() => cluster[Symbol.dispose]())

const isCalled = (name: string) => (record: EventRecord) => record.name === name
const count = (records: EventRecord[], test: (record: EventRecord) => boolean): number =>
  records.filter(test).length
const names = (records: EventRecord[], type: EventRecord['type']): string[] =>
  records
    .filter((one) => one.type === type)
    .flatMap(({ members }) => members?.map(({ role }) => role) ?? [])
    .sort()

describe('the history of a node', () => {
  test('has its start once, its members, and what was raised, by whom and how', async () => {
    await docker('exec', app, 'sh', '-c', `echo '["deploy", {"v": 7}]' > /serfnode/parent`)
    const there = await untilEvent(other, isCalled('deploy'))
    const here = await untilEvent(shop, isCalled('deploy'))
    const [mine, theirs] = [here, there].map((records) => records.find(isCalled('deploy')))
    assert.match(mine?.origin ?? '', /^shop-/)
    assert.deepEqual([mine?.via, mine?.payload, theirs?.origin], ['pipe', '{"v":7}', undefined])
    assert.equal(mine?.id, theirs?.id)
    assert.deepEqual(names(here, 'member-join'), ['other', 'shop'])
    assert.equal(
      count(there, ({ type }) => type === 'start'),
      1,
    )
    assert.deepEqual(
      here.map(({ index }) => index),
      here.map((_, at) => at + 1),
    )
  })

  test('goes on over a kill of the agent, and nothing is told twice', async () => {
    const before = await eventHistory(other)
    await untilReconnected(other, () => killServices(other, 'agent'))
    await inside(shop, 'serfnode', 'event', 'after', 'the kill')
    const records = await untilEvent(other, isCalled('after'))
    assert.deepEqual(records.slice(0, before.length), before)
    const isOnce = ({ type }: EventRecord) => type === 'member-join' || type === 'start'
    const told = records.slice(before.length).filter(isOnce)
    assert.deepEqual(told, [], 'no member joined anew, no second start')
  })

  test('has what changed among the members while the agent was away, and no more', async () => {
    const third = await cluster.start('third', { role: 'third' })
    await untilMembers(other, 3)
    await untilEvent(other, (one) => names([one], 'member-join').includes('third'))
    const before = (await eventHistory(other)).length
    // The service is down while the third node goes.
    await inside(other, 's6-svc', '-wD', '-d', '/run/service/agent')
    await docker('stop', third)
    await untilMembers(other, 2)
    await inside(other, 's6-svc', '-u', '/run/service/agent')
    const records = await untilEvent(other, ({ type }) => type === 'member-leave')
    const since = records.slice(before).filter(({ type }) => type !== 'user')
    assert.deepEqual(names(since, 'member-leave'), ['third'])
    assert.deepEqual(names(since, 'member-join'), [])
  })

  test('goes on over a kill of serf, and nothing is told twice', async () => {
    await inside(shop, 'serfnode', 'event', 'once', 'only')
    await untilEvent(other, isCalled('once'))
    await untilReconnected(other, () => killServices(other, 'serf'))
    await untilMembers(other, 2)
    await inside(shop, 'serfnode', 'event', 'afterwards')
    const records = await untilEvent(other, isCalled('afterwards'))
    const ids = records.filter(({ type }) => type === 'user').map(({ id }) => id)
    assert.deepEqual(ids, [...new Set(ids)])
  })

  test('of a new node has nothing of what was before it, whoever is joined by whom', async () => {
    await inside(shop, 'serfnode', 'event', 'long-ago')
    const names = ['new-1', 'new-2', 'new-3']
    const nodes = await Promise.all(names.map((name) => cluster.start(name, { role: 'new' })))
    for (const node of nodes) await untilMembers(node, 5)
    await untilReceivingEvents(docker, nodes)
    await inside(shop, 'serfnode', 'event', 'now')
    for (const node of nodes) {
      const heard = await untilEvent(node, isCalled('now'))
      assert.equal(count(heard, isCalled('long-ago')), 0, node)
    }
    await docker('stop', ...nodes)
  })

  test('can be followed, and begun anywhere', async () => {
    const last = (await eventHistory(shop)).at(-1)?.index ?? 0
    const line = 'serfnode events --follow --json --since "$0" >/tmp/followed 2>&1 & echo $!'
    const follower = await inside(shop, 'sh', '-c', line, String(last))
    await inside(other, 'serfnode', 'event', 'live')
    await untilEvent(shop, isCalled('live'))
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
  const told = (records: EventRecord[], child: string): SupervisorPayload[] =>
    records
      .filter(isCalled('supervisor'))
      // Serf promises no order; its clock tells it.
      .sort((a, b) => (a.ltime ?? 0) - (b.ltime ?? 0))
      .map(({ payload }) => JSON.parse(payload ?? ''))
      .filter(({ processname }) => processname === child)

  const states = (records: EventRecord[], child: string): string[] =>
    told(records, child).map(({ from_state, eventname }) => `${from_state} ${eventname.slice(14)}`)

  test('tells every node of a child that ends and comes up again, in the fields of 2015', async () => {
    await untilMatch(async () => states(await eventHistory(shop), 'app').join(), /RUNNING$/)
    // A state that is over before it could be told is left out, as on a busy machine; then it is killed again.
    const records = await eventually(
      async () => {
        const before = new Set((await eventHistory(shop)).map(({ id }) => id))
        const since = async () => (await eventHistory(other)).filter(({ id }) => !before.has(id))
        await docker('kill', app)
        await untilMatch(async () => states(await since(), 'app').join(), /RUNNING$/)
        const heard = await since()
        const wanted = ['RUNNING EXITED', 'EXITED STARTING', 'STARTING RUNNING']
        assert.deepEqual(states(heard, 'app'), wanted)
        return heard
      },
      { within: AGAIN_MS },
    )
    const { id } = JSON.parse(await inside(shop, 'cat', '/me.json'))
    const [exited, starting, running] = told(records, 'app').slice(-3)
    assert.deepEqual(
      [exited?.node, exited?.groupname, exited?.expected, starting?.tries],
      [id, 'app', 0, 1],
    )
    assert.ok((running?.pid ?? 0) > 1)
  })

  test('tells the others that a child was stopped with its node', async () => {
    let turns = 0
    // A node that stops does not wait for long until its last events are sent: on a busy machine another has to.
    await eventually(
      async () => {
        const last = `last-${turns++}`
        const child = { image: BASE, command: 'sleep 1d', init: true }
        const yml = JSON.stringify({ children: { [last]: child } })
        const leaving = await cluster.start(last, { role: 'leaving', yml })
        const heard = async () => states(await eventHistory(other), last)
        await untilMatch(async () => (await heard()).join(), /RUNNING$/)
        await docker('stop', leaving)
        const wanted = ['RUNNING STOPPING', 'STOPPING STOPPED']
        const told = async () => assert.deepEqual((await heard()).slice(-2), wanted)
        await eventually(told, { within: LATE_MS, every: 100 })
      },
      { within: AGAIN_MS },
    )
  })

  test('of a crash loop comes a few times, not at every crash', async () => {
    const restarts = async (): Promise<number> =>
      JSON.parse(await inside(shop, 'cat', '/run/serfnode/status.json')).children[1].restarts
    await eventually(async () => assert.equal((await restarts()) >= 5, true))
    const looped = told(await eventHistory(shop), 'loop')
    assert.ok(looped.length >= 1 && looped.length <= 6, JSON.stringify(looped))
    assert.equal(looped.find(({ expected }) => expected !== undefined)?.expected ?? 0, 0)
  })
})

describe('the rate of a node', () => {
  test('is exact: 50 events at once go, each one more is refused and said', async () => {
    const alone = await cluster.start('alone', {
      role: 'alone',
      env: { SERFNODE_CLUSTER: `${cluster.cluster}-alone` },
    })
    await untilLogged(alone, /other nodes now see the service/)
    // In one piece: each second in between would have room for ten more.
    const lines = Array.from({ length: 80 }, (_, at) => `["burst", ${at}]\n`).join('')
    await inside(alone, 'sh', '-c', 'printf %s "$0" > /serfnode/parent', lines)
    const log = await untilLogged(alone, /ignored more invalid lines/)
    const each = countLines(log, /a node can send 10 events a second, 50 at once/)
    const more = Number(
      /"lines":(\d+),"msg":"event pipe: ignored more invalid lines/.exec(log)?.[1],
    )
    assert.ok(each + more > 0 && each + more <= 30, `${each + more} were refused`)
    // None is lost without a word.
    const went = async () => count(await eventHistory(alone), isCalled('burst'))
    await untilEqual(went, 80 - each - more)
  })
})
