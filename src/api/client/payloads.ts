import { ApiError } from './api-error.ts'
import type { HandlerAskRecord, Payload } from './handler-types.ts'

export type Query = Readonly<Record<string, string | number | undefined>>

export const toQuery = (params: Query): string => {
  const pairs = Object.entries(params).flatMap(([name, value]) =>
    value === undefined ? [] : `${name}=${encodeURIComponent(value)}`,
  )
  return pairs.length > 0 ? `?${pairs.join('&')}` : ''
}

export const encodePayload = (payload: Payload | undefined): object => {
  if (payload === undefined) return {}
  if (!(payload instanceof Uint8Array)) return { payload }
  return { payload_base64: Buffer.from(payload).toString('base64') }
}

export type WireQueryRecord =
  | { type: 'answer'; id: string; name: string; payload?: string; payload_base64?: string }
  | Extract<HandlerAskRecord, { type: 'end' }>
  | { type: 'error'; error: { detail: string; status: number; code: string } }

export const toAskRecord = (record: WireQueryRecord): HandlerAskRecord => {
  if (record.type === 'end') return record
  if (record.type === 'error')
    throw new ApiError(`/v1/queries: ${record.error.detail}`, record.error)
  const { type, id, name, payload, payload_base64 = '' } = record
  const bytes = payload === undefined ? Buffer.from(payload_base64, 'base64') : Buffer.from(payload)
  return { type, id, name, payload: bytes, text: payload ?? bytes.toString() }
}
