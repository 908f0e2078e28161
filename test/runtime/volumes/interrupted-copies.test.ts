// @test tier=slow needs=docker shares=demo

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ExecApi } from '../../../src/drivers/docker/api/exec.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { openVolumeMove } from '../../../src/runtime/volumes/copies/move-volumes.ts'
import { quiesce } from '../../../src/runtime/volumes/copies/quiesce.ts'
import { sendStandbyCopy } from '../../../src/runtime/volumes/copies/standby-copies.ts'
import { copyName } from '../../../src/spec/service/volume-copies.ts'
import { docker } from '../../support/docker.ts'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { engine, ID, inVolume, signal, startWriter } from './copy-fixture.ts'

/** An engine whose connection to rsync breaks once it has carried that many bytes. */
const breakingAfter = (bytes: number) => {
  const execStream: ExecApi['execStream'] = async (id, options) => {
    const { cmd, stdin, signal: stop } = options
    if (cmd[1] !== 'receive' || typeof stdin !== 'object' || !('on' in stdin))
      return engine.docker.execStream(id, options)
    const connection = new AbortController()
    const opened = await engine.docker.execStream(id, {
      ...options,
      signal: AbortSignal.any([stop!, connection.signal]),
    })
    let left = bytes
    stdin.on('data', (data: Buffer) => {
      left -= data.length
      if (left < 0) connection.abort()
    })
    return { ...opened, exitCode: () => Promise.reject(new DockerError('closed', 'reset')) }
  }
  return { ...engine, docker: { ...engine.docker, execStream } }
}

const listHelpers = (volume: string) => docker('ps', '-aqf', `volume=${volume}`, '-f', 'name=copy-')

describe('after a broken connection', () => {
  test('a move sends only the rest, and a change that keeps size and time', async (t) => {
    const db = await startWriter(t, 'echo one >a; touch -d @5 a; head -c 60M /dev/urandom >big')
    let sentBytes = 0
    const send = async (remote: typeof engine) => {
      const move = await openVolumeMove(
        engine,
        remote,
        { id: ID, volumes: [db.name], specs: [] },
        signal,
      )
      const onProgress = (count: number) => {
        sentBytes = count
      }
      await move.pass({ isLast: false, onProgress }).finally(move.close)
    }
    await assert.rejects(send(breakingAfter(50e6)), { retryable: true })
    const incoming = copyName(db.name, 'incoming', ID)
    assert.equal(await listHelpers(incoming), '')
    await db.write('echo two >a; touch -d @5 a')
    await send(engine)
    assert.ok(sentBytes < 30e6, `${sentBytes}`)
    assert.equal(await inVolume(incoming, 'md5sum *'), await db.write('md5sum *'))
  })

  test('a standby copy sends only the rest, and the one before stays as it was', async (t) => {
    const db = await startWriter(t, 'echo one >a; head -c 60M /dev/urandom >big')
    const interrupt = () =>
      assert.rejects(sendStandbyCopy(engine, breakingAfter(50e6), db.request(), signal), {
        retryable: true,
      })
    const resume = async () => {
      const { sentBytes } = await db.copy()
      assert.ok(sentBytes < 30e6, `${sentBytes}`)
      const describeFiles = 'md5sum *; stat -c %a *'
      assert.equal(
        await inVolume(db.standby, `cd *; ${describeFiles}`),
        await db.write(describeFiles),
      )
    }
    await interrupt()
    await resume()
    await db.write('for name in $(seq 30); do head -c 2M /dev/urandom >new$name; done')
    await interrupt()
    await db.write('chmod 600 a')
    await assert.rejects(sendStandbyCopy(engine, breakingAfter(2e6), db.request(), signal))
    assert.equal(await inVolume(db.standby, 'stat -c %a [0-9]*/a'), '644')
    await resume()
  })
})

describe('the hook after', () => {
  const method = (before: string) => ({
    consistency: 'hook' as const,
    hook: {
      service: 'db',
      before: ['sh', '-c', before],
      after: ['sh', '-c', 'echo "after" >>log'],
    },
  })

  test('runs when the connection of its node ends, and is owed until the node has run it', async (t) => {
    const db = await startWriter(t, 'true')
    const node = new AbortController()
    const attachContainer: typeof engine.docker.attachContainer = (id, options) =>
      engine.docker.attachContainer(id, { ...options, signal: node.signal })
    const entries: string[] = []
    const hookJournal = {
      open: async () => void entries.push('open'),
      close: () => void entries.push('close'),
    }
    const work = async () => {
      node.abort()
      await untilEqual(() => db.write('cat log'), 'before\nafter')
      assert.deepEqual(entries, ['open'])
    }
    const dying = { ...engine, docker: { ...engine.docker, attachContainer } }
    await quiesce(dying, { ...db.request(method('echo before >log')), hookJournal }, work, signal)
    assert.deepEqual(entries, ['open', 'close'])
  })

  test('waits for a before that was given up, and the next copy for both', async (t) => {
    const db = await startWriter(t, 'mkfifo /tmp/go')
    const copy = new AbortController()
    const slow = method('echo before >log; cat /tmp/go; echo locked >>log')
    const failed = assert.rejects(quiesce(engine, db.request(slow), async () => {}, copy.signal))
    await untilEqual(() => db.write('cat log'), 'before')
    copy.abort()
    await failed
    await assert.rejects(db.copy(method('true')), /an earlier copy are still running/)
    await db.write('echo >/tmp/go')
    await untilEqual(() => db.write('cat log'), 'before\nlocked\nafter')
  })
})

describe('with a health check', () => {
  const check = ['--health-cmd', 'test ! -e /tmp/broken', '--health-retries', '2']

  test('that pauses keep from running, a broken service is not copied, and becomes unhealthy', async (t) => {
    const db = await startWriter(t, 'echo good >table', [...check, '--health-interval', '10s'])
    const streak = () => docker('inspect', '-f', '{{.State.Health.FailingStreak}}', db.name)
    await db.copy()
    await db.write('touch /tmp/broken')
    await eventually(() => assert.rejects(db.copy(), /fails its health check/))
    await eventually(async () => {
      await db.copy().catch(() => {})
      assert.ok(Number(await streak()) >= 2)
    })
  })

  test('a volume that has become empty is copied only while the check passes', async (t) => {
    const db = await startWriter(t, 'echo job >queued', [...check, '--health-interval', '1h'])
    await db.copy()
    await db.write('rm queued; touch /tmp/broken')
    await assert.rejects(db.copy(), /is empty/)
    await db.write('rm /tmp/broken')
    await db.copy()
    assert.equal(await inVolume(db.standby, 'ls */'), '')
  })
})
