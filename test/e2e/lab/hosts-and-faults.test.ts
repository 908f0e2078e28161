// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { eventually } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import {
  countEchoes,
  reaches,
  startEcho,
  startStream,
  stopStream,
  streamStatus,
  untilStream,
} from '../../support/lab/traffic.ts'

const SEND_ERRORS = {
  input: /^$/,
  output: /Operation not permitted/,
  link: /Network is unreachable/,
}

/** The links, routes and firewall rules of this machine. */
const machineNetwork = (): string =>
  ['ip -br link', 'ip route', 'iptables-save']
    .map((line) => execFileSync('sh', ['-c', line], { encoding: 'utf8' }))
    .join('')
    .replace(/^#.*$|\[\d+:\d+\]/gm, '')

const bridgeSetting = '/proc/sys/net/bridge/bridge-nf-call-iptables'

describe('a lab of three hosts', { skip: noLab() }, () => {
  let lab: Lab
  let setting = ''
  /** Waits until `from`, or a container on it, reaches exactly the hosts marked true. */
  const untilReached = (
    from: string,
    expected: Readonly<Record<string, boolean>>,
    container?: string,
  ): Promise<void> =>
    eventually(async () => {
      const results = Object.keys(expected).map(async (to) => [
        to,
        await reaches(lab.host(from), lab.host(to).address, container),
      ])
      assert.deepEqual(Object.fromEntries(await Promise.all(results)), expected, `from ${from}`)
    })

  before(async () => {
    setting = readFileSync(bridgeSetting, 'utf8')
    lab = await openLab({ hosts: 3 })
    await Promise.all(lab.hosts.map((host) => startEcho(host, 'echo')))
    for (const { name } of lab.hosts) await untilReached(name, { h1: true, h2: true, h3: true })
  })
  after(() => lab?.close())

  test('gives each host its own name, engine, processes and 172.17.0.1', async () => {
    const details = await Promise.all(
      lab.hosts.map(async (host) => ({
        hostname: await host.exec(['hostname']),
        engine: await host.docker('info', '--format', '{{.ID}} {{.Name}}'),
        bridge: await host.exec(['ip', '-4', '-brief', 'addr', 'show', 'docker0']),
        network: await host.docker('network', 'inspect', 'host', '--format', '{{.ID}}'),
        processes: await host.exec(['pgrep', '-c', '-x', 'dockerd']),
      })),
    )
    assert.deepEqual(
      details.map(({ hostname }) => hostname),
      ['h1', 'h2', 'h3'],
    )
    assert.equal(new Set(details.map(({ engine }) => engine)).size, 3)
    assert.equal(new Set(details.map(({ network }) => network)).size, 3)
    assert.ok(details.every(({ bridge }) => bridge.includes('172.17.0.1/16')))
    assert.deepEqual(
      details.map(({ processes }) => processes),
      ['1', '1', '1'],
    )
  })

  test('gives each host its own files', async () => {
    for (const file of ['/srv/site/serfnode.yml', '/run/site/serfnode.yml']) {
      await lab.host('h1').write(file, 'of h1\n')
      assert.equal(await lab.host('h1').exec(['cat', file]), 'of h1')
      assert.notEqual((await lab.host('h2').tryExec(['cat', file])).code, 0)
      assert.equal(existsSync(file), false)
    }
  })

  test('does not touch the network of this machine, and has no route out', async () => {
    assert.equal(readFileSync(bridgeSetting, 'utf8'), setting)
    assert.doesNotMatch(machineNetwork(), /10\.77\.0|LAB-|br0/)
    const out = ['bash', '-c', 'exec 3<>/dev/tcp/192.0.2.1/80']
    const connection = await lab.host('h1').tryExec(out)
    assert.match(connection.stderr, /unreachable|No route/, 'the connection fails at once')
    const name = await lab.host('h1').tryExec(['getent', 'hosts', 'nobody.test'])
    assert.equal(name.code, 2, 'the name is unknown')
  })

  for (const how of ['input', 'output', 'link'] as const) {
    test(`cuts a host and its containers off by ${how}, including open connections, and heals`, async () => {
      const h1 = lab.host('h1')
      await startStream(h1, lab.host('h3').address)
      await eventually(() => streamStatus(h1))
      await untilStream(h1, 'flowing')
      await lab.cut({ host: 'h3', how })
      await untilStream(h1, 'stalled')
      await untilReached('h3', { h1: false, h2: false })
      await untilReached('h3', { h1: false, h2: false }, 'echo')
      const sent = await lab.host('h3').tryExec(['bash', '-c', `echo >/dev/udp/${h1.address}/9`])
      assert.match(sent.stderr, SEND_ERRORS[how])
      await untilReached('h1', { h2: true, h3: false })
      await untilReached('h1', { h2: true, h3: false }, 'echo')
      await lab.heal()
      await untilReached('h3', { h1: true, h2: true }, 'echo')
      await untilStream(h1, 'flowing')
      assert.equal((await streamStatus(h1)).end, '', 'it is still the same connection')
      await stopStream(h1)
    })
  }

  test('cuts one pair of hosts in one direction only', async () => {
    await lab.cut({ host: 'h3', how: 'input', from: ['h1'] })
    assert.equal(await countEchoes(lab.host('h1'), lab.host('h3').address, 20), 0)
    await untilReached('h1', { h3: false, h2: true })
    await untilReached('h2', { h3: true, h1: true }, 'echo')
    await lab.heal()
    await lab.cut({ host: 'h1', how: 'output', to: ['h3'] })
    await untilReached('h1', { h3: false, h2: true }, 'echo')
    await lab.heal('h1')
    await untilReached('h1', { h3: true }, 'echo')
  })

  test('partitions the hosts into two sides', async () => {
    await lab.split(['h1'], ['h2', 'h3'])
    await untilReached('h1', { h2: false, h3: false })
    await untilReached('h2', { h1: false, h3: true })
    await lab.heal()
  })

  test('loses the given percentage of packets', async () => {
    const [h1, h2] = [lab.host('h1'), lab.host('h2')]
    // A busy machine may lose some too.
    const allComeBack = async () => assert.equal(await countEchoes(h1, h2.address, 1_000), 1_000)
    await eventually(allComeBack)
    await lab.loss(20)
    await eventually(async () => {
      const returned = await countEchoes(h1, h2.address, 1_000)
      // 20% are lost in each direction: 64% return on average, give or take six standard deviations.
      assert.equal(Boolean(returned > 550 && returned < 730), true, `${returned} of 1000`)
    })
    await lab.loss(0)
    await eventually(allComeBack)
  })

  test('switches a host off without closing connections, and on again with its files', async () => {
    const [h1, h2] = [lab.host('h1'), lab.host('h2')]
    await startStream(h1, h2.address)
    await eventually(() => streamStatus(h1))
    await untilStream(h1, 'flowing')
    await lab.cut({ host: 'h2', how: 'input', from: ['h3'] })
    await h2.write('/srv/kept', 'kept')
    await lab.kill('h2')
    assert.equal(await h2.isOn(), false)
    await assert.rejects(h2.docker('ps'), { code: 'host_down' })
    await untilStream(h1, 'stalled')
    assert.equal((await streamStatus(h1)).end, '', 'nobody closed the connection')
    await lab.boot('h2')
    assert.equal(await h2.exec(['cat', '/srv/kept']), 'kept')
    // The container has the restart policy `always`.
    await untilReached('h1', { h2: true })
    // Faults belong to the network, so they survive a reboot.
    await untilReached('h3', { h2: false })
    await lab.heal()
  })

  test('restarts a killed engine, and shuts a host down cleanly', async () => {
    const h2 = lab.host('h2')
    const state = () => h2.docker('inspect', 'echo', '--format', '{{.State.StartedAt}}')
    const killed = await h2.docker('inspect', 'echo', '--format', '{{.State.Pid}}')
    await h2.exec(['sh', '-c', 'kill -9 "$(cat /run/docker.pid)"'])
    await lab.boot('h2')
    const started = await state()
    await lab.stop('h2')
    assert.equal(await h2.isOn(), false)
    await lab.boot('h2')
    await eventually(async () => assert.notEqual(await state(), started))
    assert.ok(Number(killed) > 1)
  })

  test('gives a host another address, to which its faults still apply', async () => {
    await lab.cut({ host: 'h1', how: 'input', from: ['h3'] })
    const old = lab.host('h3').address
    const address = await lab.readdress('h3')
    assert.notEqual(address, old)
    assert.equal(lab.host('h3').address, address)
    await assert.rejects(lab.readdress('h3', lab.host('h1').address), /taken/)
    await untilReached('h1', { h3: false, h2: true })
    await lab.heal()
    await untilReached('h1', { h3: true })
    assert.equal(await reaches(lab.host('h1'), old), false)
    // The new address survives a power loss.
    await lab.kill('h3')
    await lab.boot('h3')
    await untilReached('h1', { h3: true })
  })

  test('collects the logs of engines and containers, also of a host that is off', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'sntest-lab-logs-'))
    try {
      await lab.host('h1').docker('run', '--name', 'speaker', '--entrypoint', 'echo', IMAGE, 'said')
      await lab.kill('h1')
      await lab.logs(folder)
      assert.equal(readFileSync(join(folder, 'h1/speaker.log'), 'utf8'), 'said\n')
      assert.match(readFileSync(join(folder, 'h2/dockerd.log'), 'utf8'), /API listen/)
    } finally {
      await rm(folder, { recursive: true })
    }
  })

  test('refuses unknown hosts', async () => {
    for (const call of [
      () => lab.cut({ host: 'h9', how: 'link' }),
      () => lab.cut({ host: 'h1', how: 'input', from: ['h9'] }),
      () => lab.kill('h9'),
      () => lab.heal('h9'),
    ]) {
      await assert.rejects(async () => call(), { code: 'unknown_host', message: /h9.*h1, h2, h3/ })
    }
  })

  test('is unaffected by another lab that opens and closes', async () => {
    const other = await openLab({ hosts: 3 })
    await other.close()
    await untilReached('h2', { h3: true })
  })
})
