import type { Logger } from '../../src/lib/log.ts'

/** A logger that records its lines, for tests that assert on them. */
export const recordingLogger = (): Logger & {
  lines: { level: string; facts: object; message: string }[]
} => {
  const lines: { level: string; facts: object; message: string }[] = []
  const record = (level: string) => (facts: object, message: string) => {
    lines.push({ level, facts, message })
  }
  return {
    lines,
    debug: record('debug'),
    info: record('info'),
    warn: record('warn'),
    error: record('error'),
  }
}
