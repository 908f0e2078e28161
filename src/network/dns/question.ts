import { decode } from 'dns-packet'

export const HEADER_BYTES = 12
/** The largest datagram that is never fragmented, and also dnsmasq's limit. */
export const MAX_UDP_BYTES = 1232

export type DnsQuestion = { name: string; type: string; class?: string | undefined }

/**
 * Parses a packet's single question, with its bytes and the client's UDP limit; undefined if
 * malformed.
 */
export const parseQuestion = (packet: Buffer) => {
  const end = questionEnd(packet)
  if (end === undefined) return undefined
  try {
    const { questions, additionals = [] } = decode(packet)
    const question: DnsQuestion | undefined = questions?.[0]
    if (question === undefined) return undefined
    const opt = additionals.find((record) => record.type === 'OPT')
    return {
      question,
      bytes: packet.subarray(HEADER_BYTES, end),
      hasOpt: opt !== undefined,
      udpMax: Math.max(512, Math.min(MAX_UDP_BYTES, opt?.udpPayloadSize ?? 0)),
    }
  } catch {
    // Whatever the library cannot decode is malformed.
    return undefined
  }
}

/** The offset after the question; undefined unless it is the only record and uncompressed. */
const questionEnd = (packet: Buffer): number | undefined => {
  const [questions, answers, authorities, additionals] = [4, 6, 8, 10].map((offset) =>
    packet.readUInt16BE(offset),
  )
  if (questions !== 1 || answers !== 0 || authorities !== 0 || (additionals ?? 0) > 1)
    return undefined
  for (let offset = HEADER_BYTES; offset < packet.length; ) {
    const length = packet[offset] ?? 0
    if (length === 0) return offset + 5 <= packet.length ? offset + 5 : undefined
    // A compression pointer, although nothing precedes the question for it to point to.
    if (length > 63) return undefined
    offset += length + 1
  }
  return undefined
}
