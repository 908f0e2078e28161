import type { SerfLogLine } from '../../drivers/serf/log-line.ts'

/** If more members than this have changed, the full list is read. */
const MAX_NAMES = 16

/** Names in which only the dots need escaping in a regular expression. */
const PLAIN_NAME = /^[\w.-]{1,128}$/

/** Collects the names of the members that have changed since the last call of `take`. */
export const createChangedMembers = () => {
  let names = new Set<string>()
  let needsFullList = false
  const add = (name: string | undefined): void => {
    if (name !== undefined && PLAIN_NAME.test(name)) names.add(name)
    else needsFullList = true
    if (names.size > MAX_NAMES) needsFullList = true
  }
  return {
    /** Adds the members of an event. */
    members: (listed: readonly { name: string }[]): void => {
      for (const { name } of listed) add(name)
      if (listed.length === 0) add(undefined)
    },
    /** Adds the member that a line of Serf's log reports. Returns false if it reports none. */
    line: (line: SerfLogLine): boolean => {
      if (line.type !== 'member') return false
      add(line.name)
      return true
    },
    /** Returns and clears the names. Undefined means that the full list has to be read. */
    take: (): readonly string[] | undefined => {
      const taken = needsFullList ? undefined : [...names]
      names = new Set()
      needsFullList = false
      return taken
    },
  }
}

/** A regular expression that matches exactly these names. */
export const toNamesPattern = (names: readonly string[]): string =>
  names.map((name) => name.replaceAll('.', '\\.')).join('|')
