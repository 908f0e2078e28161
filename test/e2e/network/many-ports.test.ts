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

/** Two hundred ports of which no two are neighbours: three parts of an answer. */
const scattered = Array.from(
  { length: 200 },
  (_, at) => `${20_000 + 7 * at}/${at % 2 ? 'udp' : 'tcp'}`,
)
const range = Array.from({ length: 100 }, (_, at) => `${40_000 + at}/udp`)
const ALL: Ports = Object.fromEntries(
  [...scattered, ...range].map((key) => [key, [key.split('/')[0] ?? '']]),
)

const child = (settings: object = {}) =>
  JSON.stringify({
    children: { app: { image: BASE, command: 'sleep 1d', init: true, ...settings } },
  })

describe('a node whose ports have no room in the tags', () => {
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

  const infoIn = async (container: string, folder = '/serfnode'): Promise<NodeInfo> => {
    const byRole = JSON.parse(await inside(container, 'cat', `${folder}/serfnodes_by_role.json`))
    if (!byRole.media) throw new Error(`no media in ${container}`)
    return byRole.media[0]
  }
  const untilAll = (container: string, folder?: string): Promise<NodeInfo> =>
    eventually(
      async () => {
        const info = await infoIn(container, folder)
        const count = Object.keys(info.ports).length
        if (count !== 300) throw new Error(`${count} ports in ${container}`)
        return info
      },
      { every: 50 },
    )

  test('has all of them in the files of every node and every child, udp as udp', async () => {
    const children = [cluster.child('app', 'app'), cluster.child('media', 'app')]
    for (const container of [...children, app, other, media]) {
      assert.deepEqual((await untilAll(container)).ports, ALL, container)
    }
    assert.deepEqual((await untilAll(other, '/')).ports, ALL)
  })

  test('says so in its log, and who fetched them says that', async () => {
    const received = /"ports":300,"ms":\d+,"msg":"received the ports of a member"/
    for (const [node, said] of [
      [media, /"count":27\d,.*more ports than fit into its tags/],
      [app, received],
      [other, received],
    ] as const) {
      assert.equal(countLines(await untilLogged(node, said), said), 1)
    }
  })

  test('answers the query `ports` of 2015 with as many as fit, and how many more there are', async () => {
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

  test('is not asked again when its child comes back', async () => {
    const played = cluster.child('media', 'app')
    await docker('stop', played)
    await untilResolved(other, 'media', undefined)
    await docker('start', played)
    await untilResolved(other, 'media', await containerAddress(media))
    assert.deepEqual((await untilAll(other)).ports, ALL)
    assert.equal(countLines(await readLog(other), /received the ports of a member/), 1)
  })

  test('is asked again by an agent that was restarted, while the files stay as they are', async () => {
    const count = ['grep', '-c', '/udp', '/serfnode/serfnodes_by_id.json']
    await eventually(async () => assert.equal(await inside(app, ...count), '200'))
    const look =
      'for at in $(seq 150); do grep -c /udp /serfnode/serfnodes_by_id.json; sleep 0.02; done'
    const looks = inside(cluster.child('app', 'app'), 'sh', '-c', look)
    await killServices(app, 'agent')
    const fetched = async () =>
      assert.equal(countLines(await readLog(app), /received the ports of a member/), 2)
    await eventually(fetched)
    assert.deepEqual([...new Set((await looks).split('\n'))], ['200'])
    assert.deepEqual((await untilAll(cluster.child('app', 'app'))).ports, ALL)
  })

  test('may be a liar or silent: the others have their ports, and it those in its tags', async () => {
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
    for (const said of [
      /some ports of liar\.000000 are not known: its answer does not match its tags/,
      /some ports of mute\.000000 are not known: it does not answer the query \\?"ports\\?"/,
    ]) {
      assert.equal(countLines(await untilLogged(other, said), said), 1)
    }
    await untilMatch(() => inside(other, 'cat', '/run/serfnode/status.json'), /some ports of/)
    const own = { '80/tcp': ['80'] }
    await untilEqual(async () => {
      const byRole = JSON.parse(await inside(other, 'cat', '/serfnodes_by_role.json'))
      return ['liar', 'mute', 'media'].map((role) => byRole[role][0].ports)
    }, [own, own, ALL])
  })
})
