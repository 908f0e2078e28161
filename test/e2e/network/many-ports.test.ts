// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import type { NodeInfo, Ports } from '../../../src/cluster/catalog/catalog.ts'
import { containerAddress, testCluster, untilResolved } from '../../support/cluster.ts'
import { docker } from '../../support/docker.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { BASE } from '../../support/images.ts'
import { inside } from '../../support/inside.ts'
import { countLines, killServices, readLog, untilLogged } from '../../support/node.ts'
import { startPlainSerfs } from '../../support/plain-serf.ts'

/** Two hundred ports, no two adjacent. They need an answer in three parts. */
const scattered = Array.from(
  { length: 200 },
  (_, index) => `${20_000 + 7 * index}/${index % 2 ? 'udp' : 'tcp'}`,
)
const range = Array.from({ length: 100 }, (_, index) => `${40_000 + index}/udp`)
const ALL_PORTS: Ports = Object.fromEntries(
  [...scattered, ...range].map((key) => [key, [key.split('/')[0] ?? '']]),
)

const child = (settings: object = {}) =>
  JSON.stringify({
    children: { app: { image: BASE, command: 'sleep 1d', init: true, ...settings } },
  })

describe('a node whose ports do not fit into its tags', () => {
  const cluster = testCluster('ports')
  let media: string
  let app: string
  let other: string

  before(async () => {
    app = await cluster.start('app', { role: 'app', yml: child() })
    other = await cluster.start('other', { role: 'other', peer: app })
    await untilResolved(other, 'app', await containerAddress(app))
    const expose = [...scattered, '40000-40099/udp']
    media = await cluster.start('media', { role: 'media', yml: child({ expose }), peer: app })
  })
  after(() => cluster[Symbol.dispose]())

  const readMediaInfo = async (container: string, folder = '/serfnode'): Promise<NodeInfo> => {
    const byRole = JSON.parse(await inside(container, 'cat', `${folder}/serfnodes_by_role.json`))
    if (!byRole.media) throw new Error(`no media in ${container}`)
    return byRole.media[0]
  }
  const untilAllPorts = (container: string, folder?: string): Promise<NodeInfo> =>
    eventually(
      async () => {
        const info = await readMediaInfo(container, folder)
        const count = Object.keys(info.ports).length
        if (count !== 300) throw new Error(`${count} ports in ${container}`)
        return info
      },
      { every: 50 },
    )

  test('has all ports, with their protocol, in the files of every node and child', async () => {
    const children = [cluster.child('app', 'app'), cluster.child('media', 'app')]
    for (const container of [...children, app, other, media]) {
      assert.deepEqual((await untilAllPorts(container)).ports, ALL_PORTS, container)
    }
    assert.deepEqual((await untilAllPorts(other, '/')).ports, ALL_PORTS)
  })

  test('logs that once, and so do the nodes that fetch them', async () => {
    const received = /"ports":300,"ms":\d+,"msg":"received the ports of a member"/
    for (const [node, pattern] of [
      [media, /"count":27\d,.*more ports than fit into its tags/],
      [app, received],
      [other, received],
    ] as const) {
      assert.equal(countLines(await untilLogged(node, pattern), pattern), 1)
    }
  })

  test('answers the `ports` query of 2015 with as many as fit, and the number of the rest', async () => {
    const query = ['serf', 'query', '-format=json', '-timeout=15s', 'ports', '{"role": "media"}']
    const { Responses } = JSON.parse(await inside(other, ...query))
    const [text, ...none] = Object.values(Responses)
    assert.deepEqual(none, [])
    const { ip, ports, more_ports } = JSON.parse(String(text))
    assert.equal(ip, await containerAddress(media))
    assert.deepEqual(ports['20007/udp'], ['20007'])
    const count = Object.keys(ports).length
    assert.ok(count > 35, `${count} ports`)
    assert.equal(count + more_ports, 300)
  })

  test('is not queried again when its child restarts', async () => {
    const mediaChild = cluster.child('media', 'app')
    await docker('stop', mediaChild)
    await untilResolved(other, 'media', undefined)
    await docker('start', mediaChild)
    await untilResolved(other, 'media', await containerAddress(media))
    assert.deepEqual((await untilAllPorts(other)).ports, ALL_PORTS)
    assert.equal(countLines(await readLog(other), /received the ports of a member/), 1)
  })

  test('is queried again by a restarted agent, whose files keep all ports meanwhile', async () => {
    const count = ['grep', '-c', '/udp', '/serfnode/serfnodes_by_id.json']
    await eventually(async () => assert.equal(await inside(app, ...count), '200'))
    const poll =
      'for at in $(seq 150); do grep -c /udp /serfnode/serfnodes_by_id.json; sleep 0.02; done'
    const samples = inside(cluster.child('app', 'app'), 'sh', '-c', poll)
    await killServices(app, 'agent')
    const assertFetchedAgain = async () =>
      assert.equal(countLines(await readLog(app), /received the ports of a member/), 2)
    await eventually(assertFetchedAgain)
    assert.deepEqual([...new Set((await samples).split('\n'))], ['200'])
    assert.deepEqual((await untilAllPorts(cluster.child('app', 'app'))).ports, ALL_PORTS)
  })

  test('that answers wrongly or not at all keeps only the ports in its tags, without affecting others', async () => {
    const ip = '10.66.66.66'
    const tags = (role: string) => ({
      name: role,
      role,
      ip,
      serf_port: '7946',
      service: ip,
      service_port: '0',
      timestamp: '1',
      ports: '80t80',
      more_ports: '1.AAAAAAAA',
    })
    const handlers = { 'query:ports': `printf '{"code":"80t|6667t"}'` }
    await startPlainSerfs(cluster, 'strangers', {
      of: app,
      members: [
        { member: 'liar.000000', tags: tags('liar'), handlers },
        { member: 'mute.000000', tags: tags('mute') },
      ],
    })
    await untilResolved(other, 'mute', ip)
    for (const pattern of [
      /some ports of liar\.000000 are not known: its answer does not match its tags/,
      /some ports of mute\.000000 are not known: it does not answer the query \\?"ports\\?"/,
    ]) {
      assert.equal(countLines(await untilLogged(other, pattern), pattern), 1)
    }
    await untilMatch(() => inside(other, 'cat', '/run/serfnode/status.json'), /some ports of/)
    const taggedPorts = { '80/tcp': ['80'] }
    await untilEqual(async () => {
      const byRole = JSON.parse(await inside(other, 'cat', '/serfnodes_by_role.json'))
      return ['liar', 'mute', 'media'].map((role) => byRole[role][0].ports)
    }, [taggedPorts, taggedPorts, ALL_PORTS])
  })
})
