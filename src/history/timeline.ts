// The timeline of recent changes that a host keeps for the dashboard. It is fed with observations
// of the current state, and records an entry whenever one differs from the last.

import type { TransferEvent } from '../views/transfer-events.ts'

/** `warn`: degraded. `busy`: on its way to `ok`. `off`: not running, as intended. */
export const STATUS_LEVELS = ['down', 'warn', 'busy', 'ok', 'off'] as const
export type StatusLevel = (typeof STATUS_LEVELS)[number]

export type TimelineEntry = {
  /** ISO 8601. */
  time: string
  level: StatusLevel
  text: string
  steps?: TransferEvent['steps']
  /** Item ids such as `host/ID`, `service/PROJECT/NAME` or `replica/...`. The first is the subject. */
  about: readonly string[]
}

/** Counts as changed when its `changeKey` does, or without one, when its text does. */
export type Observation = Omit<TimelineEntry, 'time'> & {
  changeKey?: string | undefined
  /** It tells of one moment and not of a state, so it is old news in the first observation. */
  isEvent?: boolean
}

/** By topic. Undefined marks a transient state, during which the last observation still counts. */
export type Observations = ReadonlyMap<string, Observation | undefined>

export const MAX_TIMELINE_ENTRIES = 500
const MAX_TEXT_LENGTH = 300

export const isProblem = ({ level }: { level: StatusLevel }): boolean =>
  level === 'down' || level === 'warn'

export const createTimeline = () => {
  let lastKeys: ReadonlyMap<string, string | undefined> | undefined
  let entries: readonly TimelineEntry[] = []
  return {
    /** The first call records problems only. `clock` is in Unix ms. */
    record: (observations: Observations, clock: number): void => {
      const keys = new Map<string, string | undefined>()
      const added: TimelineEntry[] = []
      for (const [topic, observation] of observations) {
        keys.set(topic, observation?.changeKey ?? observation?.text ?? lastKeys?.get(topic))
        if (!observation) continue
        const isChange = lastKeys
          ? lastKeys.get(topic) !== keys.get(topic)
          : isProblem(observation) && !observation.isEvent
        if (!isChange) continue
        const { level, text, steps, about } = observation
        const time = new Date(clock).toISOString()
        added.push({
          time,
          level,
          text: text.slice(0, MAX_TEXT_LENGTH),
          about,
          ...(steps?.length ? { steps } : {}),
        })
      }
      lastKeys = keys
      if (added.length > 0) entries = [...entries, ...added].slice(-MAX_TIMELINE_ENTRIES)
    },
    /** Oldest first. */
    list: (): readonly TimelineEntry[] => entries,
  }
}
