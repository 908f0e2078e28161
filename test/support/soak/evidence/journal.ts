import type { ContainerLog } from './container-logs.ts'

const PREFIX = 'journal '

/** One process of the app, by its own account. All hosts of a lab share one clock. */
export type Life = {
  program: string
  host: string
  container: string
  release: number
  build: number
  /** Its first and its last sign of life, in Unix ms. */
  from: number
  to: number
  /** For a member: its number, what it was told at its start, and when its `pre_stop` ran. */
  member?: number
  isFounding?: boolean
  leftAt?: number
}

/** The processes that wrote the lines of app/programs/journal.mjs. */
export const readLives = (logs: readonly ContainerLog[]): Life[] => {
  const lives = new Map<string, Life>()
  for (const { host, id, lines } of logs) {
    for (const line of lines.filter((text) => text.startsWith(PREFIX))) {
      const { instance, at, ...rest } = JSON.parse(line.slice(PREFIX.length))
      lives.set(instance, {
        host,
        container: id,
        from: at,
        ...rest,
        ...lives.get(instance),
        to: at,
      })
    }
  }
  return [...lives.values()]
}

/** The payload of each event for which the node image's handler ran. */
export const readHandledMarks = (logs: readonly ContainerLog[]): string[] =>
  logs.flatMap(({ lines }) => lines.flatMap((line) => /handled mark (\d+)\./.exec(line)?.[1] ?? []))
