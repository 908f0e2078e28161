// A reason is a sentence for people. Decisions read the code beside it.

import { parseLegacyReason } from '../migrations/reason-sentences.ts'
import { HOST_FAULTS } from './host-fault.ts'

/**
 * The names are stored and sent to other nodes.
 * - `exit`: the container ran and exited
 * - `hook`: a lifecycle hook failed
 * - `port-in-use`: a port of the host is taken
 * - `dependency`: the service fails only because another does
 * - `other`: nothing decides on it
 */
const REASON_CODES = [...HOST_FAULTS, 'exit', 'hook', 'port-in-use', 'dependency', 'other'] as const

export type ReasonCode = (typeof REASON_CODES)[number]

export type CodedReason = { code: ReasonCode; reason: string }

/** From any node: an older one sends no code, and a newer one may send one that is unknown here. */
export type ReportedReason = { code?: string | undefined; reason?: string | undefined }

export const codeOf = ({ code, reason = '' }: ReportedReason = {}): ReasonCode =>
  code === undefined
    ? parseLegacyReason(reason)
    : (REASON_CODES.find((known) => known === code) ?? 'other')

export const hasCode = (reported: ReportedReason | undefined, code: ReasonCode): boolean =>
  codeOf(reported) === code

type LastFailure = { last_reason?: string | undefined; reason_code?: string | undefined }

/** False if the last attempt to create or start its container failed, which leaves nothing to read. */
export const mayHaveLog = (status: LastFailure & { state: string; health?: unknown }): boolean =>
  !['backoff', 'failed', 'starting'].includes(status.state) ||
  status.health !== undefined ||
  status.last_reason === undefined ||
  ['exit', 'hook'].includes(codeOf(lastReason(status)))

export const lastReason = (status: LastFailure | undefined): ReportedReason => ({
  code: status?.reason_code,
  reason: status?.last_reason,
})
