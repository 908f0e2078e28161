import type { HandlerEvent } from '../../../api/client/handler-types.ts'
import type { WireEvent } from '../module/protocol.ts'

/**
 * Decodes a payload from the pipe into bytes and text. The text omits a byte-order mark, which some
 * programs write and which would break parsing.
 */
export const decodePayload = (base64 = ''): { payload: Uint8Array; text: string } => {
  const bytes = Buffer.from(base64, 'base64')
  return { payload: new Uint8Array(bytes), text: new TextDecoder().decode(bytes) }
}

/** A first bound only. The agent truncates an answer to Serf's limit, and logs that. */
const MAX_ANSWER_BYTES = 64 * 1024

/** Converts a handler's return value to an answer. Throws TypeError if it is not serializable. */
export const encodeAnswer = (answer: unknown): Buffer | undefined => {
  if (answer === undefined || answer === null) return undefined
  if (typeof answer === 'string') return Buffer.from(answer).subarray(0, MAX_ANSWER_BYTES)
  if (answer instanceof Uint8Array) return Buffer.from(answer).subarray(0, MAX_ANSWER_BYTES)
  const text = JSON.stringify(answer)
  return text === undefined ? undefined : Buffer.from(text).subarray(0, MAX_ANSWER_BYTES)
}

/** The event as the user's code receives it. */
export const toHandlerEvent = (event: WireEvent, signal: AbortSignal): HandlerEvent => {
  const { payload, ...rest } = event
  if (payload === undefined) return { ...rest, signal } as HandlerEvent
  const decoded = decodePayload(payload)
  const json = (): unknown => JSON.parse(decoded.text)
  return { ...rest, signal, ...decoded, json } as HandlerEvent
}
