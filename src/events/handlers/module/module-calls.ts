import type { HandlerChild } from '../../../api/client/handler-types.ts'
import type { ReplicaInfo } from '../../../cluster/catalog/replicas/replica-info.ts'
import type { CatalogSnapshot } from '../../../cluster/catalog/snapshot.ts'
import { describeError } from '../../../lib/errors.ts'
import type { EmitEvent, MemberQueryFilter, MemberQueryRequest, RunQuery } from '../../bus/types.ts'
import { HandlerError } from '../errors.ts'
import type { ToModule } from './protocol.ts'

/** The API that modules can call, provided by the agent. */
export type ModuleClient = {
  raise: EmitEvent
  ask: RunQuery
  snapshot(): CatalogSnapshot
  replicas(): readonly ReplicaInfo[]
  children(): readonly HandlerChild[]
  restartChild(name: string): Promise<void>
  lead(): Promise<{ role: string; epoch: number }>
}

const MAX_CONCURRENT_CALLS = 64

type ModuleCallsOptions = {
  client: ModuleClient
  /** The origin of the events that the module emits. */
  origin: string
  send: (message: ToModule) => void
}

/** Performs the calls of one module. `end` aborts those that are still running. */
export const createModuleCalls = ({ client, origin, send }: ModuleCallsOptions) => {
  const running = new Map<number, AbortController>()

  const perform = async (
    id: number,
    method: string,
    args: readonly unknown[],
  ): Promise<unknown> => {
    const [first, second, third] = args
    if (method === 'catalog') return newerThan(first, client.snapshot())
    if (method === 'replicas') return client.replicas()
    if (method === 'children') return client.children()
    if (method === 'lead') return client.lead()
    if (method === 'raise') return client.raise(parseName(first), parsePayload(second), { origin })
    if (method === 'restartChild') return client.restartChild(parseName(first))
    if (method !== 'ask') throw new HandlerError('wire', `no such call: ${method.slice(0, 40)}`)
    const request = {
      name: parseName(first),
      payload: parsePayload(second),
      ...parseQueryOptions(third),
    }
    const signal = running.get(id)?.signal ?? AbortSignal.abort()
    for await (const record of client.ask(request, signal)) {
      send({ type: 'item', id, value: encodeRecord(record) })
    }
    return undefined
  }

  return {
    call: async (id: number, method: string, args: readonly unknown[]): Promise<void> => {
      if (running.size >= MAX_CONCURRENT_CALLS || running.has(id)) {
        send({ type: 'result', id, error: `more than ${MAX_CONCURRENT_CALLS} calls at once` })
        return
      }
      running.set(id, new AbortController())
      try {
        const value = await perform(id, method, args)
        send({ type: 'result', id, ...(value !== undefined && { value }) })
      } catch (error) {
        send({ type: 'result', id, error: describeError(error) })
      } finally {
        running.delete(id)
      }
    },
    cancel: (id: number): void => running.get(id)?.abort(),
    end: (): void => {
      for (const call of running.values()) call.abort()
    },
  }
}

/** The catalog, or undefined when the module has this version already. */
const newerThan = (version: unknown, snapshot: CatalogSnapshot): CatalogSnapshot | undefined =>
  version === snapshot.version ? undefined : snapshot

const encodeRecord = <T extends object>(record: T): object =>
  'payload' in record && record.payload instanceof Uint8Array
    ? { ...record, payload: Buffer.from(record.payload).toString('base64') }
    : record

const argumentError = (expected: string): HandlerError =>
  new HandlerError('wire', `expected ${expected}`)

const parseName = (value: unknown): string => {
  if (typeof value === 'string' && value !== '') return value
  throw argumentError('a name')
}

const parsePayload = (value: unknown): Uint8Array => {
  if (value === undefined || value === null) return new Uint8Array()
  if (typeof value === 'string') return Buffer.from(value, 'base64')
  throw argumentError('a payload')
}

/** Passes the options on unchecked, since the query runner validates them. */
const parseQueryOptions = (value: unknown): Pick<MemberQueryRequest, 'filter' | 'timeoutMs'> => {
  if (value === undefined || value === null) return {}
  if (typeof value !== 'object') throw argumentError('options')
  const { timeoutMs, ...filter } = value as MemberQueryFilter & { timeoutMs?: unknown }
  return { filter, ...(timeoutMs !== undefined && { timeoutMs: Number(timeoutMs) }) }
}
