import { closeSync, fstatSync, openSync, readSync } from 'node:fs'

/** A line of container output, with the time at which the engine received it. */
export type LoggedLine = { at: number; text: string }

/**
 * Returns a function that reads a container's new output from the engine's log file. This costs
 * neither the container nor the engine anything, and keeps working across restarts.
 */
export const followLog = (path: string): (() => LoggedLine[]) => {
  let offset = 0
  let rest = ''
  return () => {
    const fresh = readFrom(path, offset)
    offset += fresh.length
    const lines = (rest + fresh.toString('utf8')).split('\n')
    rest = lines.pop() ?? ''
    return lines.flatMap((line) => parse(line) ?? [])
  }
}

const readFrom = (path: string, offset: number): Buffer => {
  const file = openSync(path, 'r')
  try {
    const buffer = Buffer.alloc(Math.max(0, fstatSync(file).size - offset))
    return buffer.subarray(0, readSync(file, buffer, 0, buffer.length, offset))
  } finally {
    closeSync(file)
  }
}

/** Returns undefined for a line that was truncated by a power failure. */
const parse = (line: string): LoggedLine | undefined => {
  try {
    const { log, time } = JSON.parse(line) as { log: string; time: string }
    return { at: Date.parse(time), text: log.trimEnd() }
  } catch {
    return undefined
  }
}
