// @test tier=fast needs=serf

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { createPendingEvents } from '../../../src/events/bus/emitter.ts'
import { createEventHistory } from '../../../src/events/bus/history.ts'
import { createEventReceiver } from '../../../src/events/bus/receiver.ts'
import { connectSerf } from '../../support/connect-serf.ts'
import { eventually } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { startSerf } from '../../support/serf.ts'

describe('a restarted Serf that another member joins', () => {
  let dir: string
  before(() => {
    dir = mkdtempSync(join(tmpdir(), 'sn-replay-'))
  })
  after(() => rmSync(dir, { recursive: true }))

  /** Runs a node's Serf from start to exit, joined by `neighbour`, until `last` is dispatched. */
  const runSerf = async (
    neighbour: Awaited<ReturnType<typeof connectSerf>>,
    emit: () => Promise<void>,
    last: string,
  ): Promise<{ streamed: string[]; dispatched: string[] }> => {
    await using serf = await startSerf()
    using stream = await connectSerf({ port: serf.rpcPort })
    const stop = new AbortController()
    const history = createEventHistory({ path: join(dir, 'events.jsonl'), log: recordingLogger() })
    const streamed: string[] = []
    const dispatched: string[] = []
    const receiver = createEventReceiver({
      self: 'node',
      history,
      pending: createPendingEvents(() => performance.now()),
      dispatch: (event) => 'name' in event && dispatched.push(event.name),
      answer: async () => {},
      isAlone: () => false,
      isSettled: () => true,
      log: recordingLogger(),
      signal: stop.signal,
    })
    const events = stream.stream('user', stop.signal)
    await events.ready
    const reading = (async () => {
      for await (const event of events) {
        if (event.type !== 'user') continue
        streamed.push(event.name)
        receiver.message(event)
      }
    })()
    await neighbour.join([serf.address])
    await emit()
    await eventually(() => assert.ok(dispatched.includes(last), dispatched.join()))
    stop.abort()
    await reading
    history.close()
    return { streamed: streamed.sort(), dispatched: dispatched.sort() }
  }

  test('receives all earlier events again, and the node dispatches none of them', async () => {
    await using neighbour = await startSerf()
    using commands = await connectSerf({ port: neighbour.rpcPort })
    const emit = (name: string) => () => commands.event(name)
    const first = await runSerf(commands, emit('one'), 'one')
    assert.deepEqual(first.dispatched, ['one'])
    const second = await runSerf(commands, emit('two'), 'two')
    assert.deepEqual(second, { streamed: ['one', 'two'], dispatched: ['two'] })
  })
})
