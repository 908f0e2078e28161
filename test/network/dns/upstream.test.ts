import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, type TestContext, test } from 'node:test'
import { createResolvConf } from '../../../src/network/dns/resolv-conf.ts'
import { createUpstreamMonitor } from '../../../src/network/dns/upstream.ts'
import { eventually } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

const [ONE, TWO, THREE] = ['10.0.0.1', '10.0.0.2', '10.0.0.3'] as const

/** A resolv.conf with `servers`. `silent` holds how many probes each server leaves unanswered. */
const start = async (t: TestContext, servers: readonly string[]) => {
  const folder = await mkdtemp(join(tmpdir(), 'sntest-upstream-'))
  t.after(() => rm(folder, { recursive: true }))
  const path = join(folder, 'etc')
  const write = (list: readonly string[]) =>
    writeFileSync(path, list.map((server) => `nameserver ${server}\n`).join(''))
  write(servers)
  const resolvConf = createResolvConf({
    path,
    folder,
    address: '127.0.0.1',
    localAddresses: ['127.0.0.1'],
  })
  await resolvConf.takeOver()
  const silent = new Map<string, number>()
  const probed: string[] = []
  const log = recordingLogger()
  const stop = new AbortController()
  const upstream = createUpstreamMonitor({
    resolvConf,
    answers: async (server) => {
      probed.push(server)
      const remaining = silent.get(server) ?? 0
      silent.set(server, remaining - 1)
      return remaining <= 0
    },
    log,
    signal: stop.signal,
    intervalMs: 5,
  })
  const upstreamOrder = () =>
    readFileSync(join(folder, 'upstream'), 'utf8').match(/(?<=nameserver ).*/g)
  return { upstream, resolvConf, silent, probed, log, upstreamOrder, write, stop }
}

describe('the upstream servers', () => {
  test('keep their order, with a dead one last until it answers again', async (t) => {
    const { upstream, silent, upstreamOrder, log, stop } = await start(t, [ONE, TWO, THREE])
    await upstream.order()
    assert.deepEqual(upstreamOrder(), [ONE, TWO, THREE])
    assert.equal(log.lines.length, 0)
    silent.set(ONE, Number.POSITIVE_INFINITY)
    const watching = upstream.watch()
    await eventually(() => assert.deepEqual(upstreamOrder(), [TWO, THREE, ONE]), { every: 5 })
    silent.delete(ONE)
    await eventually(() => assert.deepEqual(upstreamOrder(), [ONE, TWO, THREE]), { every: 5 })
    stop.abort()
    await watching
    assert.equal(log.lines.length, 2)
  })

  test('keep their order when none answers, or when only one packet is lost', async (t) => {
    const { upstream, silent, upstreamOrder, log } = await start(t, [ONE, TWO])
    for (const server of [ONE, TWO]) silent.set(server, 2)
    await upstream.order()
    assert.deepEqual(upstreamOrder(), [ONE, TWO])
    assert.equal(log.lines.length, 0)
    silent.set(ONE, 1)
    await upstream.order()
    assert.deepEqual(upstreamOrder(), [ONE, TWO])
  })

  test('are not probed when there is only one', async (t) => {
    const { upstream, probed } = await start(t, [ONE])
    await upstream.order()
    assert.deepEqual(probed, [])
  })

  test('keep a dead one last after resolv.conf is rewritten', async (t) => {
    const { upstream, resolvConf, silent, upstreamOrder, write } = await start(t, [ONE, TWO])
    silent.set(ONE, Number.POSITIVE_INFINITY)
    await upstream.order()
    write([ONE, THREE])
    await resolvConf.takeOver()
    assert.deepEqual(upstreamOrder(), [THREE, ONE])
  })
})
