import { parseRefusalReason, type RefusalReason } from './refusal-reason.ts'

type Reported =
  /** A member joined, left, failed or changed; without its name when the text may hide another. */
  | { type: 'member'; name?: string }
  /** A join or a packet from the address `from` was refused. */
  | { type: 'refused'; from: string; isJoin: boolean; reason: RefusalReason }
  /** The member has not answered a probe, nor did anybody else reach it. */
  | { type: 'suspect'; id: string }
  /** The member answers probes over TCP, but not over UDP. */
  | { type: 'udp-blocked'; id: string }
  | { type: 'join-failed' }
  | { type: 'other' }

/** A line of Serf's log and what it reports. */
export type SerfLogLine = Reported & {
  /** `2026/01/01 00:00:00`, in the time zone of Serf's process. */
  at?: string
  level?: string
  message: string
}

const LINE = /^(?:(\d{4}\/\d\d\/\d\d \d\d:\d\d:\d\d) )?(?:\[([A-Z]+)\] )?(.*)$/s
// `serf: EventMemberJoin: web-1.3fa9c1 10.0.0.1`; an update and a reap have no address. A member
// chooses its own name, which may have spaces in it and look like a name and an address.
const MEMBER = /EventMember\w+: ([\w.-]{1,128})(?: [\da-fA-F.:]+)?$/
// `memberlist: failed to receive: No installed keys could decrypt the message from=10.0.0.9:51`
const REFUSED = /^memberlist: (.*) from=(\S{1,80})$/
// `memberlist: Was able to connect to web-1.3fa9c1 over TCP but UDP probes failed, network may be ...`
const UDP_BLOCKED = /^memberlist: Was able to connect to (.{1,128}) over TCP but UDP probes failed/

// `memberlist: Suspect web-1.3fa9c1 has failed, no acks received`
const SUSPECT = /^memberlist: Suspect ([\w.-]{1,128}) has failed/

/** Reads a line of Serf's log, which is indented where Serf prints it itself. */
export const parseLogLine = (text: string): SerfLogLine => {
  const [, at, level, message = ''] = LINE.exec(text.trim()) ?? []
  const head = { message, ...(at && { at }), ...(level && { level }) }
  return { ...head, ...reported(message, level === 'WARN' || level === 'ERR') }
}

const reported = (message: string, isProblem: boolean): Reported => {
  if (message.includes('EventMember')) {
    const name = MEMBER.exec(message)?.[1]
    return { type: 'member', ...(name && { name }) }
  }
  const suspect = SUSPECT.exec(message)?.[1]
  if (suspect !== undefined) return { type: 'suspect', id: suspect }
  if (!isProblem) return { type: 'other' }
  const [, what, from] = REFUSED.exec(message) ?? []
  if (what !== undefined && from !== undefined) {
    const reason = parseRefusalReason(what) ?? 'unreadable'
    return { type: 'refused', from, isJoin: what.startsWith('failed to receive'), reason }
  }
  const id = UDP_BLOCKED.exec(message)?.[1]
  if (id !== undefined) return { type: 'udp-blocked', id }
  return { type: message.startsWith('agent: error joining') ? 'join-failed' : 'other' }
}

/** Reads the lines of a log as they come. */
export async function* parseLogLines(lines: AsyncIterable<string>): AsyncGenerator<SerfLogLine> {
  for await (const line of lines) yield parseLogLine(line)
}
