import { type Answer, AUTHORITATIVE_ANSWER, encode, TRUNCATED_RESPONSE } from 'dns-packet'
import { type LookupContext, type LookupResult, lookUp } from './look-up.ts'
import { HEADER_BYTES, MAX_UDP_BYTES, parseQuestion } from './question.ts'

const [FORMERR, NOTIMP] = [1, 4] as const
const QR = 0x8000
const OPCODE = 0x7800
const RECURSION_DESIRED = 0x0100
const MAX_TCP_BYTES = 65_535

export type DnsRequestContext = LookupContext & { transport: 'udp' | 'tcp' }

/**
 * The response to a DNS packet; undefined if the packet is not a query. Never throws, whatever the
 * packet holds, since it may come from any child.
 */
export const answerPacket = (packet: Buffer, context: DnsRequestContext): Buffer | undefined => {
  if (packet.length < HEADER_BYTES || packet.readUInt16BE(2) & QR) return undefined
  if (packet.readUInt16BE(2) & OPCODE) return encodeError(packet, NOTIMP)
  const parsed = parseQuestion(packet)
  if (parsed === undefined) return encodeError(packet, FORMERR)
  const { question, bytes, hasOpt, udpMax } = parsed
  const limit = context.transport === 'tcp' ? MAX_TCP_BYTES : udpMax
  return encodeWithinLimit(lookUp(question, context), { packet, question: bytes, limit, hasOpt })
}

type ResponseFrame = { packet: Buffer; question: Buffer; limit: number; hasOpt: boolean }

// Shrinks a response to the limit. Glue goes first. Then over UDP all answers go, so that the
// client retries over TCP, and over TCP as many as needed.
const encodeWithinLimit = (result: LookupResult, frame: ResponseFrame): Buffer => {
  const full = encodeResponse(result, frame)
  if (full.length <= frame.limit) return full
  const withoutGlue = { ...result, glue: [] }
  const lean = encodeResponse(withoutGlue, frame)
  if (lean.length <= frame.limit) return lean
  const mustTruncate = frame.limit < MAX_TCP_BYTES || withoutGlue.answers.length < 2
  if (mustTruncate)
    return encodeResponse({ ...withoutGlue, answers: [] }, frame, TRUNCATED_RESPONSE)
  const fittingCount = Math.floor((withoutGlue.answers.length * frame.limit) / lean.length) - 2
  return encodeWithinLimit(
    { ...withoutGlue, answers: withoutGlue.answers.slice(0, Math.max(1, fittingCount)) },
    frame,
  )
}

const encodeResponse = (
  result: LookupResult,
  { packet, question, hasOpt }: ResponseFrame,
  extraFlags = 0,
): Buffer => {
  const flags = AUTHORITATIVE_ANSWER | result.rcode | extraFlags | recursionFlag(packet)
  const additionals = hasOpt ? [...result.glue, OPT] : result.glue
  const { answers, authorities } = result
  const id = packet.readUInt16BE(0)
  const encoded = encode({ type: 'response', id, flags, answers, authorities, additionals })
  // Echo the question byte for byte: dnsmasq compares it, including the case of its letters.
  const answer = Buffer.concat([
    encoded.subarray(0, HEADER_BYTES),
    question,
    encoded.subarray(HEADER_BYTES),
  ])
  answer.writeUInt16BE(1, 4)
  return answer
}

const OPT: Answer = {
  type: 'OPT',
  name: '.',
  udpPayloadSize: MAX_UDP_BYTES,
  extendedRcode: 0,
  ednsVersion: 0,
  flags: 0,
  flag_do: false,
  options: [],
}

const encodeError = (packet: Buffer, rcode: number): Buffer =>
  encode({ type: 'response', id: packet.readUInt16BE(0), flags: rcode | recursionFlag(packet) })

const recursionFlag = (packet: Buffer): number => packet.readUInt16BE(2) & RECURSION_DESIRED
