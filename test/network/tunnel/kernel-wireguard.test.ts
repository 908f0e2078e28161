// @test tier=slow needs=docker
// The test machine's kernel may lack WireGuard, so the router's scripts run in a virtual machine.
import assert from 'node:assert/strict'
import { cp, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { tryRun } from '../../../scripts/setup/run.ts'
import type { TunnelPeer } from '../../../src/network/router/router-config.ts'
import { routerContainerConfig } from '../../../src/network/router/router-container.ts'
import { packChangedFiles, renderRouterFiles } from '../../../src/network/router/router-files.ts'
import { CHECK_PROGRAM } from '../../../src/network/tunnel/check-session.ts'
import { tunnelMtu } from '../../../src/network/tunnel/wireguard-config.ts'
import { sweep, TEST_LABEL, TEST_PREFIX } from '../../support/docker.ts'
import { IMAGE } from '../../support/images.ts'
import { buildTools } from '../../support/tools-image.ts'
import { key } from './fixtures.ts'

const NAME = `${TEST_PREFIX}kernel-wireguard`
const TOOLS = 'serfnode-test-kernel-tools'

const uplink = (host: number) => ({
  network: 'serfnode',
  subnet: `172.2${host}.0.0/24`,
  gateway: `172.2${host}.0.1`,
  address: `172.2${host}.0.2`,
  node: `172.2${host}.0.3`,
})

const peer = (host: number): TunnelPeer => ({
  publicKey: key(host),
  endpoint: `${uplink(host).address}:7840`,
  addresses: [`10.210.0.1${host}`, `fd00::1${host}`, `10.210.0.2${host}`],
})

const NETWORK = {
  name: 'shop_default',
  dockerId: 'id',
  subnet: '10.210.0.0/24',
  subnet6: 'fd00::/64',
  address: { ipv4: '10.210.0.2', ipv6: 'fd00::2' },
  hostLocal: ['10.210.0.2', 'fd00::2'],
}

/** The input of the router's `apply` script, without DNS. */
const routerInput = (host: number, peers?: number[]): string => {
  const tunnel = peers && { tunnel: { peers: peers.map(peer), mtu: tunnelMtu(1280) } }
  const network = { ...NETWORK, transit: { ipv4: `10.210.0.2${host}` } }
  const config = { networks: [network], virtualAddresses: [], views: [], ...tunnel }
  const { 'views.conf': _, ...files } = renderRouterFiles(config, uplink(host))
  return packChangedFiles(files, {})
}

const guestFiles = (): Record<string, string> => {
  const spec = { image: IMAGE, uplink: uplink(1), labels: {} }
  const { Sysctls = {} } = routerContainerConfig(spec, { tun: false, ipv6: true }).HostConfig ?? {}
  return {
    sysctls: Object.entries(Sysctls ?? {})
      .map(([name, value]) => `${name}=${value}\n`)
      .join(''),
    'checks.pl': CHECK_PROGRAM,
    placeholder1: key(1),
    placeholder2: key(2),
    alone1: routerInput(1, []),
    alone2: routerInput(2, []),
    joined1: routerInput(1, [2]),
    joined2: routerInput(2, [1]),
    'with-third': routerInput(1, [2, 3]),
    'no-tunnel': routerInput(2),
  }
}

/** Prints a tar archive of the router's scripts and of the programs that they run. */
const PACK_PROGRAMS = `
programs=$(for name in sh bash perl ip wg nft conntrack flock sed grep cmp cp mv paste comm; do command -v $name; done)
modules=$(echo /usr/lib/*/perl-base)
libraries=$(ldd $programs /usr/bin/awk | grep -oE '/lib[^ ]+ ' | sed 's|^|/usr|' | sort -u)
tar -chf - --hard-dereference $programs /usr/bin/awk $libraries $modules /usr/lib/serfnode/router /usr/lib/serfnode/tunnel 2>/dev/null`

const BOOT = `set -o pipefail
docker run --rm --network none --label "$LABEL" --entrypoint sh "$IMAGE" -c "$PACK" >"$FOLDER/programs.tar"
tar -C "$FOLDER" -cf - . | docker run --rm -i --network none --label "$LABEL" "$TOOLS" sh -ec '
  mkdir -p /guest/test; cd /guest; tar -xf - -C test; tar -xf test/programs.tar; rm test/programs.tar
  exec test/boot.sh </dev/null'`

describe("the router with the kernel's WireGuard", { skip: process.arch !== 'x64' }, () => {
  let output = ''
  const observed = (name: string): string =>
    new RegExp(`@${name} (.*)`).exec(output)?.[1]?.trim() ??
    assert.fail(`no ${name} in:\n${output}`)

  before(async () => {
    await buildTools(TOOLS, join(import.meta.dirname, '../../support/kernel-tools'))
    const folder = await mkdtemp(join(tmpdir(), NAME))
    try {
      await cp(join(import.meta.dirname, 'kernel'), folder, { recursive: true })
      for (const [name, text] of Object.entries(guestFiles()))
        await writeFile(join(folder, name), text)
      const env = {
        LABEL: `${TEST_LABEL}=${NAME}`,
        IMAGE,
        TOOLS,
        FOLDER: folder,
        PACK: PACK_PROGRAMS,
      }
      const { code, stdout, stderr } = await tryRun('bash', ['-ec', BOOT], {
        env,
        timeoutMs: 600_000,
      })
      output = stdout + stderr
      assert.equal(code, 0, output)
    } finally {
      await rm(folder, { recursive: true })
    }
  })
  after(() => sweep(NAME))

  test('says what to do on a host that has neither the module nor /dev/net/tun', () => {
    assert.match(
      observed('without-module'),
      /^tunnel-problem the kernel has no WireGuard.*modprobe wireguard/,
    )
  })

  test("carries TCP with the sender's own address, in packets that fit a link of 1280 bytes", () => {
    assert.deepEqual(['kind', 'tcp4', 'tcp6', 'fragments'].map(observed), [
      'wireguard',
      '10.210.0.11 300000',
      'fd00::11 300000',
      '0',
    ])
  })

  test('delivers the first large datagram, although ICMP is filtered', () => {
    assert.deepEqual(['udp-1472', 'udp-9000', 'udp6-9000'].map(observed), [
      '10.210.0.11 1472',
      '10.210.0.11 9000',
      'fd00::11 9000',
    ])
  })

  test('is checked by its own traffic, and tries UDP with a datagram from the fallback', () => {
    assert.match(observed('age'), /^1 \d+$/)
    assert.deepEqual(['ping', 'ping-unknown', 'trial-blocked', 'trial-open'].map(observed), [
      '1 yes',
      '1 no',
      '1 no',
      '1 udp',
    ])
  })

  test("adds a peer without resetting another one's entry", () => {
    assert.equal(observed('peers-with-third'), '2')
    assert.ok(Number(observed('bytes-sent')) > 600_000, observed('bytes-sent'))
  })

  test('removes the interface with the tunnel, and replaces old peers by one with a new key', () => {
    assert.deepEqual(['interfaces-without-tunnel', 'new-key', 'peers-with-new-key'].map(observed), [
      'eth0 eth1 lo',
      '10.210.0.11 1000',
      '1',
    ])
  })
})
