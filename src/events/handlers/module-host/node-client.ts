import type {
  HandlerAskRecord,
  HandlerCatalog,
  HandlerChild,
  HandlerNode,
  Payload,
} from '../../../api/client/handler-types.ts'
import { MAX_LARGE_PAYLOAD_BYTES } from '../../bus/limits.ts'
import type { FromModule, ToModule } from '../module/protocol.ts'
import { decodePayload } from './payloads.ts'

type Reply = Extract<ToModule, { type: 'item' | 'result' }>
type Call = { onItem: (value: unknown) => void; onEnd: (error?: Error, value?: unknown) => void }

/** The `node` object for the user's code: it sends calls over the pipe, and `take` receives the replies. */
export const createNodeClient = (send: (message: FromModule) => void) => {
  const calls = new Map<number, Call>()
  let last = 0
  let catalog: HandlerCatalog | undefined
  let asking: Promise<HandlerCatalog> | undefined
  let self = { id: '', name: '', role: '' }

  const begin = (method: string, args: readonly unknown[], call: Call): number => {
    const id = ++last
    calls.set(id, call)
    send({ type: 'call', id, method, args })
    return id
  }
  const ask = <T>(method: string, ...args: unknown[]): Promise<T> =>
    new Promise((resolve, reject) => {
      begin(method, args, {
        onItem: () => {},
        onEnd: (error, value) => (error ? reject(error) : resolve(value as T)),
      })
    })

  const newest = async (): Promise<HandlerCatalog> => {
    // The agent sends no catalog when this version is still the newest.
    catalog = (await ask<HandlerCatalog | undefined>('catalog', catalog?.version)) ?? catalog
    if (!catalog) throw new Error('the node sent no catalog')
    return catalog
  }

  const node: HandlerNode = {
    get self() {
      return self
    },
    catalog: () => {
      // Calls at the same time share one answer, which has hundreds of KB in a large cluster.
      asking ??= newest().finally(() => {
        asking = undefined
      })
      return asking
    },
    raise: async (name, payload) => ask<void>('raise', name, encoded(payload)),
    children: () => ask<readonly HandlerChild[]>('children'),
    lead: () => ask<{ role: string; epoch: number }>('lead'),
    restartChild: (name) => ask<void>('restartChild', name),
    ask: async function* (name, payload, options) {
      const records = queueOf<HandlerAskRecord>()
      const id = begin('ask', [name, encoded(payload), options], {
        onItem: (value) => records.push(decoded(value as WireRecord)),
        onEnd: (error) => records.end(error),
      })
      try {
        yield* records.read()
      } finally {
        if (calls.has(id)) send({ type: 'cancel', id })
      }
    },
  }

  const reply = (message: Reply): void => {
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
    take: {
      reply,
      self: (now: typeof self): void => {
        self = now
      },
    },
  }
}

type WireRecord = { type: string; payload?: string }

const decoded = (record: WireRecord): HandlerAskRecord => {
  if (record.type !== 'answer') return record as unknown as HandlerAskRecord
  return { ...record, ...decodePayload(record.payload) } as unknown as HandlerAskRecord
}

const encoded = (payload: Payload = ''): string => {
  const isWritten = typeof payload === 'string' || payload instanceof Uint8Array
  const text = isWritten ? payload : JSON.stringify(payload)
  if (text === undefined) throw new TypeError(`a ${typeof payload} cannot be a payload`)
  const bytes = Buffer.from(text as string)
  if (bytes.length > MAX_LARGE_PAYLOAD_BYTES) {
    throw new RangeError(`the payload has ${bytes.length} bytes, more than any event can carry`)
  }
  return bytes.toString('base64')
}

/** Keeps records until they are read. */
const queueOf = <T>() => {
  const waiting: T[] = []
  let over: { error: Error | undefined } | undefined
  let wake = (): void => {}
  return {
    push: (one: T): void => {
      waiting.push(one)
      wake()
    },
    end: (error?: Error): void => {
      over = { error }
      wake()
    },
    read: async function* (): AsyncGenerator<T> {
      for (;;) {
        yield* waiting.splice(0)
        if (waiting.length > 0) continue
        if (over?.error) throw over.error
        if (over) return
        await new Promise<void>((resolve) => {
          wake = resolve
        })
      }
    },
  }
}
