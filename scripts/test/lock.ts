import { existsSync } from 'node:fs'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { selectionPath } from '../../src/connect/clusters/config-files.ts'
import { readFileIfExists } from '../../src/lib/files.ts'
import { SetupError } from '../setup/errors.ts'

/** One lock for the machine, because all checkouts share its engine and the image `serfnode`. */
const LOCK_FILE = join(tmpdir(), 'serfnode-test.pid')

/** Programs that take the lock. The bench does, because running tests would distort its figures. */
const PROGRAMS = /(?:scripts\/(?:test|engines|soak)|bench\/main)\.ts/

const isTestRun = async (pid: number): Promise<boolean> => {
  if (!Number.isInteger(pid) || pid <= 1 || pid === process.pid) return false
  const commandLine = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')
  return PROGRAMS.test(commandLine)
}

/** The pid of another run that uses the engine. */
export const findLockHolder = async (): Promise<number | undefined> => {
  const pid = Number(await readFileIfExists(LOCK_FILE))
  return (await isTestRun(pid)) ? pid : undefined
}

/**
 * Reserves the engine: two runs would remove each other's containers and overwrite each other's image.
 * Returns a function that releases the lock.
 */
export const lockTests = async (): Promise<() => Promise<void>> => {
  if (existsSync(selectionPath(process.env))) {
    throw new SetupError(
      'not_ready',
      'a cluster is selected, and the tests would send commands to it; first: serfnode context use default',
    )
  }
  const other = await findLockHolder()
  if (other !== undefined) {
    const problem = `npm test or npm run bench is already using the engine (process ${other})`
    throw new SetupError(
      'not_ready',
      `${problem}; wait for it, or use npm run check, which needs no engine`,
    )
  }
  await writeFile(LOCK_FILE, `${process.pid}\n`)
  return () => rm(LOCK_FILE, { force: true })
}
