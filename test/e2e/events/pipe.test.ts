// @test tier=fast needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import {
  containerAddress,
  testCluster,
  untilMembers,
  untilResolved,
} from '../../support/cluster.ts'
import { docker, tryDocker } from '../../support/docker.ts'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { BASE } from '../../support/images.ts'
import { inside } from '../../support/inside.ts'
import { countLines, readLog, untilLogged } from '../../support/node.ts'
import { startPlainSerfs } from '../../support/plain-serf.ts'

const cluster = testCluster('pipe')
let shop: string
let other: string
let listener: string
const app = cluster.child('shop', 'app')

before(async () => {
  shop = await cluster.start('shop', {
    role: 'shop',
    yml: JSON.stringify({
      children: { app: { image: BASE, command: 'sleep 1d', init: true, expose: [5672, '53/udp'] } },
    }),
  })
  other = await cluster.start('other', { role: 'other' })
  await untilResolved(other, 'shop', await containerAddress(shop))
  const handlers = { user: 'echo "$SERF_USER_EVENT $(cat)" >> /tmp/events' }
  const members = [{ member: 'listener', handlers }]
  listener = await startPlainSerfs(cluster, 'listener', { of: other, members })
  await untilMembers(shop, 3)
})
after(() => cluster[Symbol.dispose]())

/** The events that the listener received, except `supervisor`, which may arrive at any time. */
const receivedEvents = async (): Promise<string[]> => {
  const { stdout } = await tryDocker(['exec', listener, 'cat', '/tmp/events'])
  return stdout.split('\n').filter((line) => line !== '' && !line.startsWith('supervisor '))
}
const untilReceived = (event: string) =>
  eventually(
    async () => {
      const events = await receivedEvents()
      if (!events.includes(event)) throw new Error(`heard ${events.join('; ') || 'nothing'}`)
    },
    { every: 100 },
  )
const writeToPipe = (text: string, ...options: string[]): Promise<string> =>
  docker('exec', ...options, app, 'sh', '-c', `printf '%b' '${text}' > /serfnode/parent`)

describe('the pipe of a node', () => {
  test('delivers an event from a child, of any user, to every member', async () => {
    await writeToPipe('["deploy", {"version": 7, "by": "ann"}]\\n', '--user', '1234:1234')
    await untilReceived('deploy {"version":7,"by":"ann"}')
  })

  test('logs an invalid line and accepts the next one', async () => {
    const before = await receivedEvents()
    const long = 'x'.repeat(70_000)
    const invalid = ['nonsense', '{"deploy": 1}', '["two words", {}]', `["big", "${long}"]`, '[7]']
    await writeToPipe([...invalid, '["good", []]', ''].join('\\n'))
    await untilReceived('good []')
    const refused = async () =>
      countLines(await readLog(shop), /event pipe: ignored an invalid line/)
    await untilEqual(refused, invalid.length)
    await untilLogged(shop, /longer than 65536 characters/)
    await untilLogged(shop, /expected \[\\"event name\\", {payload}\], found \\"nonsense\\"/)
    assert.deepEqual((await receivedEvents()).slice(before.length), ['good []'])
  })

  test('is recreated when a child removes it, even if something else is in its place', async () => {
    await inside(app, 'sh', '-c', 'rm /serfnode/parent; mkdir -p /serfnode/parent/in/the/way')
    await eventually(() => inside(app, 'test', '-p', '/serfnode/parent'), { every: 200 })
    await writeToPipe('["again", {}]\\n')
    await untilReceived('again {}')
  })
})

describe('a query', () => {
  const serfQuery = async (name: string, payload?: string): Promise<Record<string, string>> => {
    const options = ['-format=json', '-timeout=10s']
    const command = ['serf', 'query', ...options, name, ...(payload ? [payload] : [])]
    const { Responses } = JSON.parse(await inside(other, ...command))
    return Responses ?? {}
  }
  const shopId = async (): Promise<string> => JSON.parse(await inside(shop, 'cat', '/me.json')).id

  test('`where` is answered by the requested role, with the fields of 2015 and the new ones', async () => {
    const address = await containerAddress(shop)
    const answers = await serfQuery('where', '{"role": "shop"}')
    const id = await shopId()
    assert.deepEqual(Object.keys(answers), [id])
    const { timestamp, name, ...answer } = JSON.parse(answers[id] ?? '')
    assert.match(timestamp, /^\d+\.\d+$/)
    assert.match(name, /^shop-/)
    assert.deepEqual(answer, {
      id,
      role: 'shop',
      serf_ip: address,
      serf_port: '7946',
      service_ip: address,
      service_port: '0',
      ports: { '53/udp': ['53'], '5672/tcp': ['5672'] },
      ip: address,
      advertise: `${address}:7946`,
      rpc: '127.0.0.1:7373',
      bind: '0.0.0.0:7946',
    })
  })

  test('`ports` is answered with the ports and their address', async () => {
    const output = await inside(
      other,
      'serfnode',
      'query',
      'ports',
      '{"role": "shop"}',
      '--timeout',
      '60',
      '--json',
    )
    const [answer, end, ...rest] = output.split('\n').map((line) => JSON.parse(line))
    assert.deepEqual([answer.id, end.answered, rest], [await shopId(), 1, []])
    const { ip, ports } = JSON.parse(answer.payload)
    assert.equal(ip, await containerAddress(shop))
    assert.deepEqual(ports, { '53/udp': ['53'], '5672/tcp': ['5672'] })
  })

  test('for an unknown role gets no answer, and without a role is answered by every node', async () => {
    assert.deepEqual(await serfQuery('where', '{"role": "none"}'), {})
    assert.deepEqual(Object.values(await serfQuery('where', 'nonsense')), ['', ''])
    const roles = Object.values(await serfQuery('where')).map((answer) => JSON.parse(answer).role)
    assert.deepEqual(roles.sort(), ['other', 'shop'])
    assert.doesNotMatch(await readLog(shop), /could not answer a query/)
  })
})
