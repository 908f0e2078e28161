/** `busy`: on its way to `ok`; `warn`: it works in part; `off`: at rest, as was wanted. */
export const STATUS_LEVELS = ['down', 'warn', 'busy', 'ok', 'off'] as const
export type StatusLevel = (typeof STATUS_LEVELS)[number]

/** A change, with its time in ISO 8601. `about`: `host/ID`, `service/PROJECT/NAME`, `replica/...`; the first is its subject. */
export type TimelineEntry = {
  time: string
  level: StatusLevel
  text: string
  about: readonly string[]
}

/** Something that is so. It is news when its `gist` changes; without one, its text. */
export type Observation = Omit<TimelineEntry, 'time'> & { gist?: string | undefined }

/** By topic. Undefined: nothing worth saying, so what was said last still counts. */
export type Observations = ReadonlyMap<string, Observation | undefined>

export const MAX_TIMELINE_ENTRIES = 500
const LONGEST = 300

export const isProblem = ({ level }: { level: StatusLevel }): boolean =>
  level === 'down' || level === 'warn'

/** The last changes, oldest first. Of what is so at the first look, only trouble is news. */
export const createTimeline = () => {
  let said: ReadonlyMap<string, string | undefined> | undefined
  let moments: readonly TimelineEntry[] = []
  return {
    /** `clock` in Unix ms. */
    look: (now: Observations, clock: number): void => {
      const next = new Map<string, string | undefined>()
      const news: TimelineEntry[] = []
      for (const [topic, one] of now) {
        next.set(topic, one?.gist ?? one?.text ?? said?.get(topic))
        if (!one || (said ? said.get(topic) === next.get(topic) : !isProblem(one))) continue
        const { level, text, about } = one
        news.push({
          time: new Date(clock).toISOString(),
          level,
          text: text.slice(0, LONGEST),
          about,
        })
      }
      said = next
      if (news.length > 0) moments = [...moments, ...news].slice(-MAX_TIMELINE_ENTRIES)
    },
    list: (): readonly TimelineEntry[] => moments,
  }
}
