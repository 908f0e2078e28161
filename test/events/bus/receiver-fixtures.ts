import { createPendingEvents } from '../../../src/events/bus/emitter.ts'
import { createEventHistory } from '../../../src/events/bus/history.ts'
import type { LocalNodeInfo } from '../../../src/events/bus/queries/builtin-queries.ts'
import { createQueryResponder } from '../../../src/events/bus/queries/query-responder.ts'
import { createEventReceiver, type SerfMessage } from '../../../src/events/bus/receiver.ts'
import type { EventHandlers, NodeEvent } from '../../../src/events/bus/types.ts'
import { deferred } from '../../../src/lib/async.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

const localNode: LocalNodeInfo = {
  id: 'web-1.abc123',
  name: 'web-1',
  role: 'web',
  ports: {},
  serf_ip: '10.0.0.1',
  serf_port: '7946',
  service_ip: '10.0.0.1',
  service_port: '0',
  timestamp: '1.000',
  rpc_port: 7373,
}

export const setUp = ({
  answer = async () => undefined,
}: {
  answer?: EventHandlers['answer']
} = {}) => {
  const log = recordingLogger()
  const history = createEventHistory({ log })
  const pending = createPendingEvents(() => 0)
  const dispatched: NodeEvent[] = []
  const responses: { id: number; text: string }[] = []
  const state = {
    isAlone: false,
    settled: true,
    pause: deferred(),
    now: 0,
    isReplayed: undefined as Promise<boolean> | undefined,
  }
  const stop = new AbortController()
  const { signal } = stop
  const receiver = createEventReceiver({
    self: 'web-1',
    history,
    pending,
    dispatch: (event) => dispatched.push(event),
    answer: (query, key) => responder(query, key),
    isAlone: () => state.isAlone,
    isSettled: () => state.settled,
    mayReplayOldEvents: () => state.isReplayed,
    log,
    signal,
    wait: () => state.pause.promise,
  })
  const responder = createQueryResponder({
    localNode: () => localNode,
    answer,
    respond: async (id, payload) => {
      if (id === 666) throw new Error('past the deadline')
      responses.push({ id, text: Buffer.from(payload).toString() })
    },
    recordQuery: receiver.recordQuery,
    onHandled: history.addResult,
    log,
    signal,
    now: () => state.now,
  })
  return { log, history, pending, dispatched, responses, state, receiver, stop }
}

export const user = (name: string, ltime: number, text = ''): SerfMessage => ({
  type: 'user',
  name,
  ltime,
  payload: Buffer.from(text),
})
export const query = (name: string, id: number, ltime: number, text = ''): SerfMessage => ({
  type: 'query',
  name,
  id,
  ltime,
  payload: Buffer.from(text),
})
