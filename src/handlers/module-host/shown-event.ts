import type { HandlerEvent } from '../../client/handler-types.ts'
import type { WireEvent } from '../wire.ts'
import { decodePayload } from './read-payload.ts'

/** The event as the user's code gets it. */
export const toHandlerEvent = (event: WireEvent, signal: AbortSignal): HandlerEvent => {
  const { payload, ...rest } = event
  if (payload === undefined) return { ...rest, signal } as HandlerEvent
  const read = decodePayload(payload)
  const json = (): unknown => JSON.parse(read.text)
  return { ...rest, signal, ...read, json } as HandlerEvent
}
