import type { SerfLogLine } from '../../drivers/serf/log-line.ts'

/** With more names than this, the whole list is read. */
const MOST = 16

/** Names in which a regular expression needs nothing escaped but the dots. */
const PLAIN = /^[\w.-]{1,128}$/

/** Collects which members have changed since `take` was last called. */
export const createChangedMembers = () => {
  let names = new Set<string>()
  let isWhole = false
  const add = (name: string | undefined): void => {
    if (name !== undefined && PLAIN.test(name)) names.add(name)
    else isWhole = true
    if (names.size > MOST) isWhole = true
  }
  return {
    /** Adds the members of an event. */
    members: (listed: readonly { name: string }[]): void => {
      for (const { name } of listed) add(name)
      if (listed.length === 0) add(undefined)
    },
    /** Adds the member that a line of Serf's log reports; false when it reports none. */
    line: (line: SerfLogLine): boolean => {
      if (line.type !== 'member') return false
      add(line.name)
      return true
    },
    /** The names since the last call; undefined when the whole list has to be read. */
    take: (): readonly string[] | undefined => {
      const taken = isWhole ? undefined : [...names]
      names = new Set()
      isWhole = false
      return taken
    },
  }
}

/** A regular expression that matches exactly these names. */
export const toNamesPattern = (names: readonly string[]): string =>
  names.map((name) => name.replaceAll('.', '\\.')).join('|')
