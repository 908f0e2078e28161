import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { type AddressInfo, connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { describe, type TestContext, test } from 'node:test'
import { createServer } from 'node:tls'
import { createProxyCertificate } from '../../../src/cluster/secret/certificate.ts'
import { splitHostPort } from '../../../src/lib/net.ts'
import {
  dialFallback,
  listenForFallbacks,
} from '../../../src/network/tunnel/fallback-connection.ts'
import {
  createPeerLink,
  type PeerLink,
  type PeerLinkOptions,
} from '../../../src/network/tunnel/peer-link.ts'
import type { Echo, Trial } from '../../../src/network/tunnel/tunnel-health.ts'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { LOOPBACK, openUdp, untilTestEnds } from './fixtures.ts'

/** A link whose probes cross a path with the MTU `path.mtu`, where 0 is a blocked one. */
const startLink = async (t: TestContext, mtu: number, connect: PeerLinkOptions['connect']) => {
  const router = await openUdp(t)
  const path = { mtu, probes: 0, changes: 0, isOverloaded: false }
  /** What the checks of the tunnel find, on UDP and on the fallback. */
  const tunnel: { udp?: Echo; tcp?: Echo; trial?: Trial } = {}
  const link: PeerLink = createPeerLink({
    nodeAddress: LOOPBACK,
    router,
    isUp: () => true,
    isOverloaded: () => path.isOverloaded,
    probe: async (sizes) => {
      path.probes++
      return Math.max(0, ...sizes.filter((size) => size <= path.mtu)) || undefined
    },
    tunnel: {
      echo: async () => (link.state().fallback ? tunnel.tcp : tunnel.udp),
      tryUdp: async () => tunnel.trial,
    },
    connect,
    onChange: () => path.changes++,
  })
  void link.run(untilTestEnds(t))
  const send = async (text: string): Promise<void> => {
    const { port } = await eventually(() =>
      splitHostPort(link.state().fallback ?? assert.fail('no fallback')),
    )
    router.socket.send(text, port, LOOPBACK)
  }
  /** Checks the path again and again, until the condition holds. */
  const checkUntil = (condition: () => unknown) =>
    eventually(
      () => {
        link.wake()
        assert.ok(condition(), JSON.stringify(link.state()))
      },
      { every: 1 },
    )
  return { ...link, path, tunnel, checkUntil, send, received: () => router.received.map(String) }
}

const refuse = () => Promise.reject(new Error('refused'))

/** The host h2, behind a TLS listener that stands for its proxy. */
const startPeer = async (t: TestContext) => {
  const folder = await mkdtemp(join(tmpdir(), 'fallback-'))
  t.after(() => rm(folder, { recursive: true }))
  const [path, certificate, foreignCertificate] = ['sock', 'ours', 'theirs'].map((name) =>
    join(folder, name),
  ) as [string, string, string]
  const pem = createProxyCertificate(Buffer.alloc(32, 1))
  await writeFile(certificate, pem)
  await writeFile(foreignCertificate, createProxyCertificate(Buffer.alloc(32, 2)))
  const link = await startLink(t, 1500, refuse)
  const accept = (from: string) => (from === 'h1' ? link.accept() : undefined)
  await listenForFallbacks({ path, uid: -1, hostId: 'h2', accept }, untilTestEnds(t))
  const proxy = createServer({ key: pem, cert: pem }, (socket) =>
    pipeline(socket, connect(path), socket, () => socket.destroy()),
  )
  await once(proxy.listen(0, LOOPBACK), 'listening')
  t.after(() => proxy.close())
  const { port } = proxy.address() as AddressInfo
  const dial = (changes = {}) =>
    dialFallback({ address: LOOPBACK, port, from: 'h1', to: 'h2', certificate, ...changes })
  return { ...link, dial, foreignCertificate }
}

describe('the link to a peer', () => {
  test('follows a path whose MTU shrinks', async (t) => {
    const link = await startLink(t, 1500, refuse)
    await untilEqual(() => link.state().pathMtu, 1500)
    link.path.mtu = 1410
    link.wake()
    await untilEqual(() => link.state().pathMtu, 1400)
    assert.equal(link.path.changes, 2)
  })

  test('carries both directions over TCP while one is blocked, and then returns to UDP', async (t) => {
    const h2 = await startPeer(t)
    const h1 = await startLink(t, 0, h2.dial)
    await Promise.all([h1.send('to h2'), h2.send('to h1')])
    await untilEqual(() => [h1.received(), h2.received()], [['to h1'], ['to h2']])
    assert.deepEqual([h1.state().blocked, h2.state().blocked], ['udp', undefined])

    h1.path.mtu = 1500
    h1.wake()
    const direct = { pathMtu: 1500, fallback: undefined, blocked: undefined, endpointResets: 1 }
    await untilEqual(() => [h1.state(), h2.state()], [direct, direct])
  })

  test('says that a fallback for a closed port carries nothing, until it does', async (t) => {
    const link = await startLink(t, 0, (await startPeer(t)).dial)
    Object.assign(link.tunnel, { udp: 'silent', tcp: 'silent' })
    await link.checkUntil(() => link.state().blocked === 'udp-and-fallback')
    link.tunnel.tcp = 'answered'
    await link.checkUntil(() => link.state().blocked === 'udp')
  })

  test("stays on UDP while the peer's node is stopped, and when it returns", async (t) => {
    const h2 = await startPeer(t)
    let attempts = 0
    const h1 = await startLink(t, 0, async () => {
      if (++attempts < 2) return refuse()
      h1.path.mtu = 1500
      return h2.dial()
    })
    await untilEqual(() => h1.state().pathMtu, 1500)
    const direct = { pathMtu: 1500, fallback: undefined, blocked: undefined, endpointResets: 0 }
    assert.deepEqual([h1.state(), h2.state()], [direct, direct])
  })

  test('reports a running node that neither protocol reaches', async (t) => {
    const link = await startLink(t, 0, refuse)
    await eventually(
      () => {
        link.wake()
        assert.equal(link.state().blocked, 'udp-and-tcp')
      },
      { every: 1 },
    )
    assert.deepEqual([link.path.probes >= 8, link.path.changes], [true, 1])
  })

  test('falls back although its probes pass, stays while UDP drops a trial, and then returns', async (t) => {
    const h2 = await startPeer(t)
    const h1 = await startLink(t, 1500, h2.dial)
    Object.assign(h1.tunnel, { udp: 'silent', tcp: 'answered', trial: 'dropped' })
    await h1.checkUntil(() => h1.state().blocked === 'wireguard')
    await h2.checkUntil(() => h2.state().blocked === 'unknown')
    assert.equal(h1.state().endpointResets, 0)

    Object.assign(h1.tunnel, { udp: 'answered', trial: 'passed' })
    await h1.checkUntil(() => !h1.state().fallback)
    assert.equal(h1.state().blocked, undefined)

    h1.tunnel.udp = 'no-handshake'
    await h1.checkUntil(() => h1.state().blocked === 'unstable')
    const { probes } = h1.path
    await h1.checkUntil(() => h1.path.probes > probes + 10)
    assert.deepEqual([h1.state().blocked, h1.state().endpointResets], ['unstable', 1])
  })

  test('blames no path for a router that answers on none', async (t) => {
    const h1 = await startLink(t, 1500, (await startPeer(t)).dial)
    const alone = await startLink(t, 1500, refuse)
    for (const { tunnel } of [h1, alone]) Object.assign(tunnel, { udp: 'silent', tcp: 'silent' })
    await h1.checkUntil(() => h1.state().blocked === 'silent')
    await alone.checkUntil(() => alone.state().blocked === 'silent-without-tcp')
  })

  test('does not judge a tunnel that has nothing to carry, or that could not be checked', async (t) => {
    const link = await startLink(t, 1500, (await startPeer(t)).dial)
    await link.checkUntil(() => link.path.probes > 15)
    link.tunnel.udp = 'unrouted'
    await link.checkUntil(() => link.path.probes > 30)
    assert.deepEqual(link.state(), {
      pathMtu: 1500,
      fallback: undefined,
      blocked: undefined,
      endpointResets: 0,
    })
  })

  test('does not call a port closed while the tunnel works and the node answers nothing', async (t) => {
    const link = await startLink(t, 0, refuse)
    link.tunnel.udp = 'answered'
    await link.checkUntil(() => link.path.probes > 20)
    assert.equal(link.state().blocked, undefined)
  })

  test('keeps a working tunnel on UDP while an overloaded node misses its probes', async (t) => {
    const link = await startLink(t, 1500, (await startPeer(t)).dial)
    link.tunnel.udp = 'answered'
    await untilEqual(() => link.state().pathMtu, 1500)
    Object.assign(link.path, { mtu: 0, isOverloaded: true })
    await link.checkUntil(() => link.path.probes > 30 || link.state().fallback)
    assert.equal(link.state().fallback, undefined)
    link.path.isOverloaded = false
    await link.checkUntil(() => link.state().blocked === 'udp')
  })

  test('gets no fallback from another host, another cluster, or a host that does not know it', async (t) => {
    const { dial, foreignCertificate } = await startPeer(t)
    await assert.rejects(dial({ to: 'h3' }), /no answer/)
    await assert.rejects(dial({ from: 'h3' }), /no answer/)
    await assert.rejects(dial({ certificate: foreignCertificate }), /certificate/)
  })
})
