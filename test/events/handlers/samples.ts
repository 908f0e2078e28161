import type { Member } from '../../../src/cluster/catalog/member.ts'
import { EventError } from '../../../src/events/bus/errors.ts'
import type { NodeEvent } from '../../../src/events/bus/types.ts'
import type { HandlerSpec } from '../../../src/events/handlers/types.ts'

export const member = (id: string, overrides: Partial<Member> = {}): Member => ({
  id,
  name: id,
  role: 'web',
  addr: '10.0.0.1',
  port: 7946,
  status: 'alive',
  tags: {},
  ...overrides,
})

let index = 0

/** Gives an event the next index, as the history would. */
export const numberedEvent = <T extends { type: NodeEvent['type'] }>(
  event: T,
): T & { id: string; index: number; time: string } => {
  index++
  return { ...event, id: `${event.type}-${index}`, index, time: '2026-01-01T00:00:00.000Z' }
}

export const joinEvent = (...ids: string[]): NodeEvent =>
  numberedEvent({ type: 'member-join', members: ids.map((id) => member(id)) })

export const userEvent = (name: string, payload = ''): NodeEvent =>
  numberedEvent({ type: 'user', name, ltime: 3, payload: Buffer.from(payload) })

/** A large event whose payload was evicted. */
export const eventWithLostPayload = (name: string): NodeEvent => {
  const get = (): Uint8Array => {
    throw new EventError('lost', 'the payload was evicted')
  }
  return Object.defineProperty({ ...userEvent(name) }, 'payload', { get, enumerable: true })
}

export const queryEvent = (name: string, payload = '') =>
  numberedEvent({
    type: 'query',
    name,
    ltime: 4,
    payload: Buffer.from(payload),
    serfId: 7,
  } as const)

export const handlerSpec = (overrides: Partial<HandlerSpec>): HandlerSpec => ({
  name: 'test',
  file: '/test',
  kind: 'executable',
  events: ['*'],
  timeoutMs: 600_000,
  concurrency: 1,
  dockerSocket: false,
  ...overrides,
})

export const SELF = { id: 'web-1.abc', name: 'web-1', role: 'web', tags: { role: 'web' } }
