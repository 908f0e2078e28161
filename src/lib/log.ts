import { writeSync } from 'node:fs'
import { isatty } from 'node:tty'

export type Logger = {
  debug(fields: object, message: string): void
  info(fields: object, message: string): void
  warn(fields: object, message: string): void
  error(fields: object, message: string): void
}

const LEVELS = ['debug', 'info', 'warn', 'error'] as const
export type LogLevel = (typeof LEVELS)[number]

type LogOptions = {
  /** Receives one line at a time. */
  write?: (line: string) => void
  /** Write time, level, message and fields for a human reader, instead of one JSON object per line. */
  readable?: boolean
  now?: () => Date
}

/** A structured logger on stdout for messages of `level` and above. It writes readable lines on a TTY. */
export const createLog = (
  level: LogLevel,
  { write = writeToStdout, readable = isatty(1), now = () => new Date() }: LogOptions = {},
): Logger => {
  const minLevel = LEVELS.indexOf(level)
  const format = readable ? formatReadable : formatJson
  const createMethod = (messageLevel: LogLevel) => {
    if (LEVELS.indexOf(messageLevel) < minLevel) return () => {}
    return (fields: object, message: string): void =>
      write(`${format(messageLevel, now().toISOString(), fields, message)}\n`)
  }
  return {
    debug: createMethod('debug'),
    info: createMethod('info'),
    warn: createMethod('warn'),
    error: createMethod('error'),
  }
}

const formatJson = (level: LogLevel, time: string, fields: object, msg: string): string =>
  JSON.stringify({ level, time, ...fields, msg })

const formatReadable = (level: LogLevel, time: string, fields: object, message: string): string => {
  const rest = Object.entries(fields)
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => `${key}=${JSON.stringify(value)}`)
  return [time.slice(11, 23), level, message, ...rest].join(' ')
}

// Writes synchronously and completely, since the process may be killed at any moment.
const writeToStdout = (line: string): void => {
  try {
    for (let rest = Buffer.from(line); rest.length > 0; ) rest = rest.subarray(writeSync(1, rest))
  } catch {
    // The reader is gone or too slow; the node continues without its log.
  }
}

export const SILENT_LOG: Logger = {
  debug: () => {},
  info: () => {},
  warn: () => {},
  error: () => {},
}
