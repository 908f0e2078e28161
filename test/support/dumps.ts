// Makes, loads and compares dumps in a container as a backup does: binary, and of any size.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { findEngineHost } from '../../scripts/setup/engine-socket.ts'
import type { ExecStreamOptions } from '../../src/drivers/docker/api/exec.ts'
import { connectDocker } from '../../src/drivers/docker/client.ts'

const TIMEOUT_MS = 600_000

export const startPiped = async (container: string, options: ExecStreamOptions) => {
  const socketPath = (await findEngineHost(process.env)).replace('unix://', '')
  return connectDocker({ socketPath }).execStream(container, options)
}

/** Rejects with the exit code and the standard error. */
export const printOutput = async (
  container: string,
  cmd: string[],
  stdin?: Buffer | string,
): Promise<Buffer> => {
  const input = stdin === undefined ? { holdsStdin: true } : { stdin }
  const { output, exitCode } = await startPiped(container, {
    cmd,
    ...input,
    signal: AbortSignal.timeout(TIMEOUT_MS),
  })
  const chunks: Record<string, Uint8Array[]> = { stdout: [], stderr: [] }
  const read = (stream: string) => Buffer.concat(chunks[stream] ?? [])
  try {
    for await (const { stream, data } of output) chunks[stream]?.push(data)
  } catch (cause) {
    // A command that fails before it has read its input also breaks the connection.
    throw new Error(`lost: ${read('stderr')}`, { cause })
  }
  const code = await exitCode()
  if (code !== 0) throw new Error(`exit ${code}: ${read('stderr')}`)
  return read('stdout')
}

export const readSchema = (name: string) =>
  readFileSync(join(import.meta.dirname, '../e2e/databases/awkward', name))

export const printText = async (container: string, cmd: string[], input?: Buffer | string) =>
  (await printOutput(container, cmd, input)).toString().trim()

/** Compares line by line, since a report of the whole texts would be megabytes. */
export const assertSameLines = (actual: string, expected: string) => {
  const only = (one: string, other: string) => {
    const known = new Set(other.split('\n'))
    return one.split('\n').flatMap((line) => (known.has(line) ? [] : line.slice(0, 200)))
  }
  assert.deepEqual(
    { new: only(actual, expected), lost: only(expected, actual) },
    { new: [], lost: [] },
  )
}

export const cutBefore = (dump: Buffer, text: string) => dump.subarray(0, dump.lastIndexOf(text))
