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

/** A resolv.conf with `servers`; `silent` has how many questions each of them leaves without an answer. */
const start = async (t: TestContext, servers: readonly string[]) => {
  const folder = await mkdtemp(join(tmpdir(), 'sntest-upstream-'))
  t.after(() => rm(folder, { recursive: true }))
  const path = join(folder, 'etc')
  const write = (some: readonly string[]) =>
    writeFileSync(path, some.map((server) => `nameserver ${server}\n`).join(''))
  write(servers)
  const resolvConf = createResolvConf({ path, folder, address: '127.0.0.1', own: ['127.0.0.1'] })
  await resolvConf.point()
  const silent = new Map<string, number>()
  const asked: string[] = []
  const log = recordingLogger()
  const stop = new AbortController()
  const upstream = createUpstreamMonitor({
    resolvConf,
    answers: async (server) => {
      asked.push(server)
      const left = silent.get(server) ?? 0
      silent.set(server, left - 1)
      return left <= 0
    },
    log,
    signal: stop.signal,
    lookMs: 5,
  })
  const shown = () => readFileSync(join(folder, 'upstream'), 'utf8').match(/(?<=nameserver ).*/g)
  return { upstream, resolvConf, silent, asked, log, shown, write, stop }
}

describe('the name servers that a container had', () => {
  test('are asked in their order, a silent one behind the others until it answers', async (t) => {
    const { upstream, silent, shown, log, stop } = await start(t, [ONE, TWO, THREE])
    await upstream.order()
    assert.deepEqual(shown(), [ONE, TWO, THREE])
    assert.equal(log.lines.length, 0)
    silent.set(ONE, Number.POSITIVE_INFINITY)
    const watching = upstream.watch()
    await eventually(() => assert.deepEqual(shown(), [TWO, THREE, ONE]), { every: 5 })
    silent.delete(ONE)
    await eventually(() => assert.deepEqual(shown(), [ONE, TWO, THREE]), { every: 5 })
    stop.abort()
    await watching
    assert.equal(log.lines.length, 2)
  })

  test('keep their order when none of them answers, or only one packet was lost', async (t) => {
    const { upstream, silent, shown, log } = await start(t, [ONE, TWO])
    for (const server of [ONE, TWO]) silent.set(server, 2)
    await upstream.order()
    assert.deepEqual(shown(), [ONE, TWO])
    assert.equal(log.lines.length, 0)
    silent.set(ONE, 1)
    await upstream.order()
    assert.deepEqual(shown(), [ONE, TWO])
  })

  test('are not asked at all when there is only one', async (t) => {
    const { upstream, asked } = await start(t, [ONE])
    await upstream.order()
    assert.deepEqual(asked, [])
  })

  test('stay so when somebody writes resolv.conf anew', async (t) => {
    const { upstream, resolvConf, silent, shown, write } = await start(t, [ONE, TWO])
    silent.set(ONE, Number.POSITIVE_INFINITY)
    await upstream.order()
    write([ONE, THREE])
    await resolvConf.point()
    assert.deepEqual(shown(), [THREE, ONE])
  })
})
