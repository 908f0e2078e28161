import type {
  HandlerAskRecord,
  HandlerCatalog,
  HandlerChild,
  HandlerNode,
  HandlerReplica,
  Payload,
} from '../../../api/client/handler-types.ts'
import { MAX_LARGE_PAYLOAD_BYTES } from '../../bus/limits.ts'
import type { FromModule, ToModule } from '../module/protocol.ts'
import { decodePayload } from './payloads.ts'

type CallReply = Extract<ToModule, { type: 'item' | 'result' }>
type PendingCall = {
  onItem: (value: unknown) => void
  onEnd: (error?: Error, value?: unknown) => void
}

/** The `node` object of the user's code, which sends calls to the agent and gets them `onReply`. */
export const createNodeClient = (send: (message: FromModule) => void) => {
  const calls = new Map<number, PendingCall>()
  let lastId = 0
  let catalog: HandlerCatalog | undefined
  let catalogRequest: Promise<HandlerCatalog> | undefined
  let self = { id: '', name: '', role: '' }

  const startCall = (method: string, args: readonly unknown[], call: PendingCall): number => {
    const id = ++lastId
    calls.set(id, call)
    send({ type: 'call', id, method, args })
    return id
  }
  const request = <T>(method: string, ...args: unknown[]): Promise<T> =>
    new Promise((resolve, reject) => {
      startCall(method, args, {
        onItem: () => {},
        onEnd: (error, value) => (error ? reject(error) : resolve(value as T)),
      })
    })

  const fetchCatalog = async (): Promise<HandlerCatalog> => {
    // The agent sends no catalog when this version is still the newest.
    catalog = (await request<HandlerCatalog | undefined>('catalog', catalog?.version)) ?? catalog
    if (!catalog) throw new Error('the node sent no catalog')
    return catalog
  }

  const node: HandlerNode = {
    get self() {
      return self
    },
    catalog: () => {
      // Concurrent calls share one request: a large cluster's catalog has hundreds of KB.
      catalogRequest ??= fetchCatalog().finally(() => {
        catalogRequest = undefined
      })
      return catalogRequest
    },
    raise: async (name, payload) => request<void>('raise', name, encodePayload(payload)),
    replicas: () => request<readonly HandlerReplica[]>('replicas'),
    children: () => request<readonly HandlerChild[]>('children'),
    lead: () => request<{ role: string; epoch: number }>('lead'),
    restartChild: (name) => request<void>('restartChild', name),
    ask: async function* (name, payload, options) {
      const records = createAsyncQueue<HandlerAskRecord>()
      const id = startCall('ask', [name, encodePayload(payload), options], {
        onItem: (value) => records.push(decodeRecord(value as WireRecord)),
        onEnd: (error) => records.end(error),
      })
      try {
        yield* records.read()
      } finally {
        if (calls.has(id)) send({ type: 'cancel', id })
      }
    },
  }

  const reply = (message: CallReply): void => {
    const call = calls.get(message.id)
    if (!call) return
    if (message.type === 'item') {
      call.onItem(message.value)
      return
    }
    calls.delete(message.id)
    call.onEnd(message.error === undefined ? undefined : new Error(message.error), message.value)
  }
  return {
    node,
    onReply: reply,
    setSelf: (member: typeof self): void => {
      self = member
    },
  }
}

type WireRecord = { type: string; payload?: string }

const decodeRecord = (record: WireRecord): HandlerAskRecord => {
  if (record.type !== 'answer') return record as unknown as HandlerAskRecord
  return { ...record, ...decodePayload(record.payload) } as unknown as HandlerAskRecord
}

const encodePayload = (payload: Payload = ''): string => {
  const isRaw = typeof payload === 'string' || payload instanceof Uint8Array
  const text = isRaw ? payload : JSON.stringify(payload)
  if (text === undefined) throw new TypeError(`a ${typeof payload} cannot be a payload`)
  const bytes = Buffer.from(text as string)
  if (bytes.length > MAX_LARGE_PAYLOAD_BYTES) {
    throw new RangeError(`the payload has ${bytes.length} bytes, more than any event can carry`)
  }
  return bytes.toString('base64')
}

/** Buffers items until they are read. */
const createAsyncQueue = <T>() => {
  const items: T[] = []
  let ended: { error: Error | undefined } | undefined
  let wake = (): void => {}
  return {
    push: (item: T): void => {
      items.push(item)
      wake()
    },
    end: (error?: Error): void => {
      ended = { error }
      wake()
    },
    read: async function* (): AsyncGenerator<T> {
      for (;;) {
        yield* items.splice(0)
        if (items.length > 0) continue
        if (ended?.error) throw ended.error
        if (ended) return
        await new Promise<void>((resolve) => {
          wake = resolve
        })
      }
    },
  }
}
