import { parseRefusalReason, type RefusalReason } from './refusal-reason.ts'

type SerfLogReport =
  /** A member joined, left, failed or changed. No name if the line is ambiguous. */
  | { type: 'member'; name?: string }
  /** A join or a packet from the address `from` was refused. */
  | { type: 'refused'; from: string; isJoin: boolean; reason: RefusalReason }
  /** The member did not answer a probe, directly or through other members. */
  | { type: 'suspect'; id: string }
  /** The member answers probes over TCP, but not over UDP. */
  | { type: 'udp-blocked'; id: string }
  | { type: 'join-failed' }
  | { type: 'other' }

/** A line of Serf's log and what it reports. */
export type SerfLogLine = SerfLogReport & {
  /** `2026/01/01 00:00:00`, in the time zone of Serf's process. */
  at?: string
  level?: string
  message: string
}

const LINE = /^(?:(\d{4}\/\d\d\/\d\d \d\d:\d\d:\d\d) )?(?:\[([A-Z]+)\] )?(.*)$/s
// `serf: EventMemberJoin: web-1.3fa9c1 10.0.0.1`; an update and a reap have no address. A member
// chooses its own name, which may contain spaces and so imitate a name and an address.
const MEMBER = /EventMember\w+: ([\w.-]{1,128})(?: [\da-fA-F.:]+)?$/
// `memberlist: failed to receive: No installed keys could decrypt the message from=10.0.0.9:51`
const REFUSED = /^memberlist: (.*) from=(\S{1,80})$/
// `memberlist: Was able to connect to web-1.3fa9c1 over TCP but UDP probes failed, network may be ...`
const UDP_BLOCKED = /^memberlist: Was able to connect to (.{1,128}) over TCP but UDP probes failed/

// `memberlist: Suspect web-1.3fa9c1 has failed, no acks received`
const SUSPECT = /^memberlist: Suspect ([\w.-]{1,128}) has failed/

/** Parses a line of Serf's log. Lines on Serf's own stdout are indented. */
export const parseLogLine = (text: string): SerfLogLine => {
  const [, at, level, message = ''] = LINE.exec(text.trim()) ?? []
  const fields = { message, ...(at && { at }), ...(level && { level }) }
  return { ...fields, ...classify(message, level === 'WARN' || level === 'ERR') }
}

const classify = (message: string, isProblem: boolean): SerfLogReport => {
  if (message.includes('EventMember')) {
    const name = MEMBER.exec(message)?.[1]
    return { type: 'member', ...(name && { name }) }
  }
  const suspect = SUSPECT.exec(message)?.[1]
  if (suspect !== undefined) return { type: 'suspect', id: suspect }
  if (!isProblem) return { type: 'other' }
  const [, detail, from] = REFUSED.exec(message) ?? []
  if (detail !== undefined && from !== undefined) {
    const reason = parseRefusalReason(detail) ?? 'unreadable'
    return { type: 'refused', from, isJoin: detail.startsWith('failed to receive'), reason }
  }
  const id = UDP_BLOCKED.exec(message)?.[1]
  if (id !== undefined) return { type: 'udp-blocked', id }
  return { type: message.startsWith('agent: error joining') ? 'join-failed' : 'other' }
}

export async function* parseLogLines(lines: AsyncIterable<string>): AsyncGenerator<SerfLogLine> {
  for await (const line of lines) yield parseLogLine(line)
}
