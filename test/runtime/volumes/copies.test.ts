// @test tier=slow needs=docker shares=demo

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { connectDocker } from '../../../src/drivers/docker/client.ts'
import { pause } from '../../../src/lib/time.ts'
import { anchorVolume } from '../../../src/runtime/volumes/anchors/anchor-container.ts'
import { installVolume } from '../../../src/runtime/volumes/copies/copy-volumes.ts'
import { hasGuard } from '../../../src/runtime/volumes/copies/guard.ts'
import { openVolumeMove } from '../../../src/runtime/volumes/copies/move-volumes.ts'
import { startPauseGuard } from '../../../src/runtime/volumes/copies/pause-guard.ts'
import { quiesce } from '../../../src/runtime/volumes/copies/quiesce.ts'
import {
  claimStandbyCopy,
  sendStandbyCopy,
} from '../../../src/runtime/volumes/copies/standby-copies.ts'
import { openWorkspace } from '../../../src/runtime/volumes/copies/workspace.ts'
import { copyName } from '../../../src/spec/service/volume-copies.ts'
import { docker } from '../../support/docker.ts'
import { untilEqual } from '../../support/eventually.ts'
import { engine, ID, inVolume, MAP_FILE, signal, startWriter, writeMapped } from './copy-fixture.ts'

const hook = (before: string, after = 'true') => ({
  consistency: 'hook' as const,
  hook: { service: 'db', before: ['bash', '-ec', before], after: ['bash', '-ec', after] },
})

describe('the last pass of a move', () => {
  test('finds changes that keep size and time, deletions, and links that were split', async (t) => {
    const db = await startWriter(
      t,
      `echo one | tee same gone a; ln a b; touch -d @5 same; ${MAP_FILE}`,
    )
    await db.write(writeMapped('one'))
    const move = await openVolumeMove(
      engine,
      engine,
      { id: ID, volumes: [db.name], specs: [] },
      signal,
    )
    const pass = (isLast: boolean) => move.pass({ isLast, onProgress() {} })
    try {
      await pass(false)
      await db.write(
        `echo two >same; touch -d @5 same; rm gone b; echo two >b; ${writeMapped('two')}`,
      )
      await assert.rejects(pass(true), /uses the volume/)
      await docker('kill', db.name)
      await pass(true)
    } finally {
      await move.close()
    }
    assert.equal(
      await inVolume(copyName(db.name, 'incoming', ID), 'grep -ao "one\\|two" *'),
      'a:one\nb:two\nmapped:two\nsame:two',
    )
  })
})

test('a helper that is to read a deleted volume fails, and does not create an empty one', async (t) => {
  const name = `${(await startWriter(t, 'true')).name}-deleted`
  const open = async () => (await openWorkspace(engine, { read: [name] }, signal)).close()
  await assert.rejects(open(), /must-exist/)
  assert.equal(await docker('volume', 'ls', '-qf', `name=${name}`), '')
})

describe('a standby copy', () => {
  test('sends only changed blocks, sees writes through mmap, and replaces the one before', async (t) => {
    const db = await startWriter(t, `head -c 20M /dev/urandom >big; ${MAP_FILE}`)
    await db.write(writeMapped('one'))
    assert.ok((await db.copy()).sentBytes > 20e6)
    await db.write(
      `dd if=/dev/urandom of=big bs=8k seek=9 count=1 conv=notrunc; ${writeMapped('two')}`,
    )
    const { takenAt, sentBytes } = await db.copy()
    assert.ok(sentBytes < 200e3, `${sentBytes}`)
    assert.equal(
      await inVolume(db.standby, 'ls; cd *; md5sum *'),
      `${takenAt}\n${await db.write('md5sum *')}`,
    )
  })

  test('flushes its new volume before any data is sent, and only the first time', async (t) => {
    const db = await startWriter(t, 'echo one >file')
    const copy = async () => {
      const steps: string[] = []
      const execStream: typeof engine.docker.execStream = (id, options) => {
        steps.push(options.cmd[1] ?? '')
        return engine.docker.execStream(id, options)
      }
      const remote = { ...engine, docker: { ...engine.docker, execStream } }
      await sendStandbyCopy(engine, remote, db.request(), signal)
      return steps.filter((step) => ['flush', 'receive', 'commit'].includes(step))
    }
    assert.deepEqual(await copy(), ['flush', 'receive', 'commit'])
    assert.deepEqual(await copy(), ['receive', 'commit'])
  })

  test('is not replaced by an empty source, nor by one whose writer has not stopped', async (t) => {
    const db = await startWriter(t, 'mkdir base; echo row >base/table')
    await db.copy()
    await db.write('rm base/table')
    await assert.rejects(db.copy(), /is empty, so the last copy is kept/)
    await db.write('echo torn >base/table')
    await assert.rejects(db.copy({ consistency: 'stop' }), /uses the volume/)
    assert.equal(await inVolume(db.standby, 'cat */base/table'), 'row')
  })

  test('is taken between its hooks, and a hook that fails keeps the last one', async (t) => {
    const db = await startWriter(t, 'echo open >state')
    await db.copy(hook('echo locked >state', 'echo open >state'))
    await assert.rejects(
      db.copy(hook('echo no lock | tee state; exit 3', 'echo released >state')),
      /the hook "before" exited with code 3: “no lock”/,
    )
    assert.equal(await db.write('cat state'), 'released')
    assert.equal(await inVolume(db.standby, 'cat */state'), 'locked')
  })

  test('that is claimed for a promotion outlives a copy under way, and can be installed twice', async (t) => {
    const db = await startWriter(t, 'echo one >table; mkfifo /tmp/go')
    const { takenAt } = await db.copy()
    const late = assert.rejects(db.copy(hook('echo two >table; cat /tmp/go')))
    await untilEqual(() => db.write('cat table'), 'two')
    assert.equal(await claimStandbyCopy(engine, [db.standby]), takenAt)
    await db.write('echo >/tmp/go')
    await late
    await docker('kill', db.name)
    for (const _ of [1, 2])
      await installVolume(engine, db.name, {
        handoverId: ID,
        source: db.standby,
        folder: `${takenAt}`,
      })
    assert.equal(await inVolume(db.name, 'cat table'), 'one')
    assert.equal(await inVolume(copyName(db.name, 'superseded', ID), 'cat table'), 'two')
    assert.equal(
      await docker('ps', '-f', `volume=${db.name}`, '--format', '{{.Names}}'),
      `serfnode-anchor-${db.name}`,
    )
  })
})

test('an anchor does not bring back a volume that has just been deleted', async (t) => {
  const { name } = await startWriter(t, 'true')
  const volume = await engine.docker.inspectVolume(name)
  await docker('rm', '-f', name)
  await docker('volume', 'rm', name)
  await assert.rejects(anchorVolume(engine, volume), /must-exist/)
  await assert.rejects(docker('volume', 'inspect', name), /no such volume/i)
})

describe('a pause', () => {
  test('ends at max_pause, which fails the copy', async (t) => {
    const db = await startWriter(t, 'true')
    const work = () => untilEqual(db.status, 'running')
    await assert.rejects(
      quiesce(engine, db.request({ max_pause: 3_000 }), work, signal),
      /longer than max_pause \(3s\)/,
    )
  })

  // Docker 20.10 then waits for the frozen process for good, and holds a lock that an unpause needs.
  test('ends although it has caught an exec that was starting, such as a health check', async (t) => {
    // A process that is in a vfork escapes the first attempt to freeze it.
    const db = await startWriter(t, "sh -c 'while /bin/true; do :; done' >/dev/null 2>&1 &")
    let isOver = false
    const repeatExec = async () => {
      while (!isOver) await engine.docker.exec(db.name, { cmd: ['true'] }).catch(() => pause(10))
    }
    const execs = [repeatExec(), repeatExec()]
    t.after(() => {
      isOver = true
    })
    const request = db.request({ max_pause: 3_600_000 })
    // With the deadlines of a node, which are shorter than those of the tests.
    const node = { ...engine, docker: connectDocker({ socketPath: engine.socket }) }
    // A long pause is one that has met the deadlock. It must end before a deadline fails the copy.
    for (let count = 0; count < 10; count++) {
      const { pauseMs } = await quiesce(node, request, async () => {}, signal)
      if (pauseMs > 2_000) break
    }
    isOver = true
    const status = async () => (await engine.docker.inspectContainer(db.name)).State.Status
    await untilEqual(status, 'running')
    await Promise.all(execs)
    assert.equal(await db.write('echo answers'), 'answers')
    await db.copy()
  })

  test('fails the copy if its guard may have thawed it, whatever the engine reports', async (t) => {
    const db = await startWriter(t, 'true')
    const inspectContainer = async (id: string) => {
      const inspect = await engine.docker.inspectContainer(id)
      return { ...inspect, State: { ...inspect.State, Paused: true } }
    }
    const unaware = { ...engine, docker: { ...engine.docker, inspectContainer } }
    const { Id } = await inspectContainer(db.name)
    const work = () => untilEqual(() => hasGuard(engine.docker, 'unpause', [Id]), false)
    await assert.rejects(
      quiesce(unaware, db.request({ max_pause: 1_000 }), work, signal),
      /longer than max_pause \(1s\)/,
    )
  })

  test('does not begin while the guard of an earlier one runs', async (t) => {
    const db = await startWriter(t, 'true')
    const { Id } = await engine.docker.inspectContainer(db.name)
    const earlier = await startPauseGuard(engine, [Id], 3_600_000, signal)
    t.after(earlier.close)
    await docker('pause', db.name)
    await assert.rejects(
      quiesce(engine, db.request(), assert.fail, AbortSignal.timeout(1_000)),
      /the pause of an earlier copy is still being ended/,
    )
  })

  test('ends when the connection of its node does', async (t) => {
    const db = await startWriter(t, 'true')
    const node = new AbortController()
    const work = async () => {
      assert.equal(await db.status(), 'paused')
      node.abort()
      await untilEqual(db.status, 'running')
    }
    await assert.rejects(
      quiesce(engine, db.request({ max_pause: 3_600_000 }), work, node.signal),
      /was unpaused during the copy/,
    )
  })
})
