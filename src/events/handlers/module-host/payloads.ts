import type { HandlerEvent } from '../../../api/client/handler-types.ts'
import type { WireEvent } from '../module/protocol.ts'

/**
 * The payload of a message on the pipe, as the bytes that were sent and as text. The text begins after a
 * byte-order mark, which some programs write: code that parses it would trip over the mark.
 */
export const decodePayload = (base64 = ''): { payload: Uint8Array; text: string } => {
  const bytes = Buffer.from(base64, 'base64')
  return { payload: new Uint8Array(bytes), text: new TextDecoder().decode(bytes) }
}

/** More cannot be an answer; the agent cuts it to what Serf carries and says so. */
const MOST_BYTES = 64 * 1024

/** What a function returned, as the bytes of an answer. Throws TypeError for what is no JSON. */
export const encodeAnswer = (answer: unknown): Buffer | undefined => {
  if (answer === undefined || answer === null) return undefined
  if (typeof answer === 'string') return Buffer.from(answer).subarray(0, MOST_BYTES)
  if (answer instanceof Uint8Array) return Buffer.from(answer).subarray(0, MOST_BYTES)
  const text = JSON.stringify(answer)
  return text === undefined ? undefined : Buffer.from(text).subarray(0, MOST_BYTES)
}

/** The event as the user's code gets it. */
export const toHandlerEvent = (event: WireEvent, signal: AbortSignal): HandlerEvent => {
  const { payload, ...rest } = event
  if (payload === undefined) return { ...rest, signal } as HandlerEvent
  const read = decodePayload(payload)
  const json = (): unknown => JSON.parse(read.text)
  return { ...rest, signal, ...read, json } as HandlerEvent
}
