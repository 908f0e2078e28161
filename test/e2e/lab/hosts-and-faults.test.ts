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

const WHAT_A_SENDER_IS_TOLD = {
  input: /^$/,
  output: /Operation not permitted/,
  link: /Network is unreachable/,
}

/** What the machine's own network has. */
const machine = (): string =>
  ['ip -br link', 'ip route', 'iptables-save']
    .map((line) => execFileSync('sh', ['-c', line], { encoding: 'utf8' }))
    .join('')
    .replace(/^#.*$|\[\d+:\d+\]/gm, '')

const bridgeSetting = '/proc/sys/net/bridge/bridge-nf-call-iptables'

describe('a lab of three hosts', { skip: noLab() }, () => {
  let lab: Lab
  let setting = ''
  /** Waits until `from`, or a container on it, reaches these hosts, or does not, as is wanted. */
  const untilReached = (
    from: string,
    wanted: Readonly<Record<string, boolean>>,
    container?: string,
  ): Promise<void> =>
    eventually(async () => {
      const found = Object.keys(wanted).map(async (to) => [
        to,
        await reaches(lab.host(from), lab.host(to).address, container),
      ])
      assert.deepEqual(Object.fromEntries(await Promise.all(found)), wanted, `from ${from}`)
    })

  before(async () => {
    setting = readFileSync(bridgeSetting, 'utf8')
    lab = await openLab({ hosts: 3 })
    await Promise.all(lab.hosts.map((host) => startEcho(host, 'echo')))
    for (const { name } of lab.hosts) await untilReached(name, { h1: true, h2: true, h3: true })
  })
  after(() => lab?.close())

  test('is three machines: each its name, its engine, its processes, its own 172.17.0.1', async () => {
    const facts = await Promise.all(
      lab.hosts.map(async (host) => ({
        hostname: await host.exec(['hostname']),
        engine: await host.docker('info', '--format', '{{.ID}} {{.Name}}'),
        bridge: await host.exec(['ip', '-4', '-brief', 'addr', 'show', 'docker0']),
        network: await host.docker('network', 'inspect', 'host', '--format', '{{.ID}}'),
        processes: await host.exec(['pgrep', '-c', '-x', 'dockerd']),
      })),
    )
    assert.deepEqual(
      facts.map(({ hostname }) => hostname),
      ['h1', 'h2', 'h3'],
    )
    assert.equal(new Set(facts.map(({ engine }) => engine)).size, 3)
    assert.equal(new Set(facts.map(({ network }) => network)).size, 3)
    assert.ok(facts.every(({ bridge }) => bridge.includes('172.17.0.1/16')))
    assert.deepEqual(
      facts.map(({ processes }) => processes),
      ['1', '1', '1'],
    )
  })

  test('has files of its own on each host', async () => {
    for (const file of ['/srv/site/serfnode.yml', '/run/site/serfnode.yml']) {
      await lab.host('h1').write(file, 'of h1\n')
      assert.equal(await lab.host('h1').exec(['cat', file]), 'of h1')
      assert.notEqual((await lab.host('h2').tryExec(['cat', file])).code, 0)
      assert.equal(existsSync(file), false)
    }
  })

  test('does not touch the network of this machine, and has no way out', async () => {
    assert.equal(readFileSync(bridgeSetting, 'utf8'), setting)
    assert.doesNotMatch(machine(), /10\.77\.0|LAB-|br0/)
    const out = ['bash', '-c', 'exec 3<>/dev/tcp/192.0.2.1/80']
    const asked = await lab.host('h1').tryExec(out)
    assert.match(asked.stderr, /unreachable|No route/, 'it is told at once')
    const name = await lab.host('h1').tryExec(['getent', 'hosts', 'nobody.test'])
    assert.equal(name.code, 2, 'and that nobody knows the name')
  })

  for (const how of ['input', 'output', 'link'] as const) {
    test(`cuts a host off by ${how}: itself and its containers, old connections too; and heals`, async () => {
      const h1 = lab.host('h1')
      await startStream(h1, lab.host('h3').address)
      await eventually(() => streamStatus(h1))
      await untilStream(h1, 'heard')
      await lab.cut({ host: 'h3', how })
      await untilStream(h1, 'silent')
      await untilReached('h3', { h1: false, h2: false })
      await untilReached('h3', { h1: false, h2: false }, 'echo')
      const sent = await lab.host('h3').tryExec(['bash', '-c', `echo >/dev/udp/${h1.address}/9`])
      assert.match(sent.stderr, WHAT_A_SENDER_IS_TOLD[how])
      await untilReached('h1', { h2: true, h3: false })
      await untilReached('h1', { h2: true, h3: false }, 'echo')
      await lab.heal()
      await untilReached('h3', { h1: true, h2: true }, 'echo')
      await untilStream(h1, 'heard')
      assert.equal((await streamStatus(h1)).end, '', 'it is the connection of before')
      await stopStream(h1)
    })
  }

  test('cuts one pair in one direction: h3 does not hear h1, all else goes on', async () => {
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

  test('splits hosts into sides', async () => {
    await lab.split(['h1'], ['h2', 'h3'])
    await untilReached('h1', { h2: false, h3: false })
    await untilReached('h2', { h1: false, h3: true })
    await lab.heal()
  })

  test('loses the share of packets that it is told to', async () => {
    const [h1, h2] = [lab.host('h1'), lab.host('h2')]
    // A busy machine may lose some, too.
    const allComeBack = async () => assert.equal(await countEchoes(h1, h2.address, 1_000), 1_000)
    await eventually(allComeBack)
    await lab.loss(20)
    await eventually(async () => {
      const back = await countEchoes(h1, h2.address, 1_000)
      // 20 % on the way there and 20 % on the way back: 64 % in the mean, and six times its spread.
      assert.equal(Boolean(back > 550 && back < 730), true, `${back} of 1000`)
    })
    await lab.loss(0)
    await eventually(allComeBack)
  })

  test('switches a host off without a last word, and on again with what it kept', async () => {
    const [h1, h2] = [lab.host('h1'), lab.host('h2')]
    await startStream(h1, h2.address)
    await eventually(() => streamStatus(h1))
    await untilStream(h1, 'heard')
    await lab.cut({ host: 'h2', how: 'input', from: ['h3'] })
    await h2.write('/srv/kept', 'kept')
    await lab.kill('h2')
    assert.equal(await h2.isOn(), false)
    await assert.rejects(h2.docker('ps'), { code: 'host_down' })
    await untilStream(h1, 'silent')
    assert.equal((await streamStatus(h1)).end, '', 'nobody closed the connection')
    await lab.boot('h2')
    assert.equal(await h2.exec(['cat', '/srv/kept']), 'kept')
    // The container was told to restart always.
    await untilReached('h1', { h2: true })
    // The cut was not on the host.
    await untilReached('h3', { h2: false })
    await lab.heal()
  })

  test('starts an engine again that was killed alone, or shuts the host down', async () => {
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

  test('gives a host another address, and its cuts go with it', async () => {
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
    // A second address is for ever: it outlives a power cut.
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

  test('refuses hosts that it does not have', async () => {
    for (const wrong of [
      () => lab.cut({ host: 'h9', how: 'link' }),
      () => lab.cut({ host: 'h1', how: 'input', from: ['h9'] }),
      () => lab.kill('h9'),
      () => lab.heal('h9'),
    ]) {
      await assert.rejects(async () => wrong(), { code: 'unknown_host', message: /h9.*h1, h2, h3/ })
    }
  })

  test('can be beside another one, which opens and closes', async () => {
    const other = await openLab({ hosts: 3 })
    await other.close()
    await untilReached('h2', { h3: true })
  })
})
