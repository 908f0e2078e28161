import { followLog, type LoggedLine } from './container-log.ts'

/** A membership event from Serf. `reap` means that Serf has forgotten the member. */
export type LoggedMemberEvent = {
  at: number
  /** A role, or the member name of a bare Serf agent. */
  memberName: string
  type: 'join' | 'failed' | 'leave' | 'reap'
  /** The member's address, if it was logged. */
  address?: string
}

/** The membership events that one member has logged, in order. */
export type MemberLog = {
  /** All events so far. */
  all: () => readonly LoggedMemberEvent[]
  /** The time of the first such event since `since`, provided that it is still the current state. */
  when: (
    memberName: string,
    type: readonly LoggedMemberEvent['type'][],
    since: number,
  ) => number | undefined
  /** Clears the events, because the member lost its state when its host was powered off. */
  clear: () => void
}

const follow = (
  path: string,
  parse: (line: LoggedLine) => LoggedMemberEvent | undefined,
): MemberLog => {
  const readNewLines = followLog(path)
  const events: LoggedMemberEvent[] = []
  const all = (): readonly LoggedMemberEvent[] => {
    for (const line of readNewLines()) {
      const event = parse(line)
      if (event) events.push(event)
    }
    return events
  }
  const when: MemberLog['when'] = (memberName, type, since) => {
    const memberEvents = all().filter((event) => event.memberName === memberName)
    const last = memberEvents.at(-1)
    if (!last || !type.includes(last.type)) return undefined
    return memberEvents.find((event) => event.at >= since && type.includes(event.type))?.at
  }
  const clear = (): void => {
    all()
    events.length = 0
  }
  return { all, when, clear }
}

const SERF_EVENT = /serf: EventMember(Join|Failed|Leave|Reap): (\S+)(?: (\S+))?/

/** Parses the log of a bare Serf agent: `[INFO] serf: EventMemberFailed: NAME ADDRESS`. */
export const serfMemberLog = (path: string): MemberLog =>
  follow(path, ({ at, text }) => {
    const [, type, memberName, address] = SERF_EVENT.exec(text) ?? []
    if (!type || !memberName) return undefined
    return {
      at,
      memberName,
      type: type.toLowerCase() as LoggedMemberEvent['type'],
      ...(address && { address }),
    }
  })

const AGENT_EVENT = /^member-(join|failed|leave|reap)$/

/** Parses the log of a node, whose agent logs each membership change as soon as Serf reports it. */
export const nodeMemberLog = (path: string): MemberLog =>
  follow(path, ({ text }) => {
    if (!text.startsWith('{')) return undefined
    const { time, msg, role } = JSON.parse(text) as Record<string, string>
    const type = AGENT_EVENT.exec(msg ?? '')?.[1]
    if (type === undefined || role === undefined) return undefined
    return { at: Date.parse(time ?? ''), memberName: role, type: type as LoggedMemberEvent['type'] }
  })
