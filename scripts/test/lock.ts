import { readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { readFileIfExists } from '../../src/lib/files.ts'
import { SetupError } from '../setup/errors.ts'

/** One for the whole machine: checkouts share its engine, with the image `serfnode` on it. */
const FILE = join(tmpdir(), 'serfnode-test.pid')

/** What takes the place: the tests, here or on other engines, and the bench, which would measure them. */
const PROGRAMS = /(?:scripts\/(?:test|engines)|bench\/main)\.ts/

const isTestRun = async (pid: number): Promise<boolean> => {
  if (!Number.isInteger(pid) || pid <= 1 || pid === process.pid) return false
  const commandLine = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')
  return PROGRAMS.test(commandLine)
}

/** The process of another run that uses the engine. */
export const otherRun = async (): Promise<number | undefined> => {
  const pid = Number(await readFileIfExists(FILE))
  return (await isTestRun(pid)) ? pid : undefined
}

/**
 * For runs that use the engine: two would sweep each other's containers away, and build each other's image.
 * Returns what gives the place free.
 */
export const lockTests = async (): Promise<() => Promise<void>> => {
  const other = await otherRun()
  if (other !== undefined) {
    const text = `npm test or npm run bench has the engine already, as process ${other}`
    throw new SetupError('not_ready', `${text}; npm run check needs none`)
  }
  await writeFile(FILE, `${process.pid}\n`)
  return () => rm(FILE, { force: true })
}
