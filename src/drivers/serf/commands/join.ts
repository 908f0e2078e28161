import type { SerfCommand } from '../command.ts'
import { parseRefusalReason } from '../refusal-reason.ts'
import { createParser, wireStruct, wireUint } from '../wire-schema.ts'

type JoinRequest = {
  /** `host` or `host:port`. */
  addrs: readonly string[]
  /** Deliver the past user events that the cluster still holds. */
  replay: boolean
}

// > {Existing: [str], Replay: bool}
// < {Num: int32}            (how many addresses responded; an error only if none did)
export const join: SerfCommand<JoinRequest, number> = {
  name: 'join',
  request: ({ addrs, replay }) => ({ Existing: addrs, Replay: replay }),
  response: createParser(wireStruct({ Num: wireUint() }, ({ Num }) => Num)),
  facts: (joined, errorText) => {
    const reason = parseRefusalReason(errorText)
    return { joined, ...(reason && { reason }) }
  },
  isRetryable: true,
}

/** Serf tries the addresses one after another, for up to 10 s each with the lan profile. */
export const joinTimeoutMs = (addrs: readonly string[]): number => addrs.length * 10_000
