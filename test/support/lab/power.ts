import { spawn } from 'node:child_process'
import { closeSync, openSync } from 'node:fs'
import { mkdir, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { systemPath } from '../../../scripts/setup/system-path.ts'
import { eventually } from '../eventually.ts'
import { LabError } from './errors.ts'
import { CREATED_FOLDERS_FILE } from './names.ts'
import { initPid } from './processes.ts'
import { readTail } from './state.ts'

const NAMESPACES = ['--net', '--uts', '--mount', '--pid', '--fork']

/**
 * Starts a host: new network, hostname, mount and pid namespaces, with an init process that outlives this
 * one. Returns the pid of that init process on this machine.
 */
export const powerOn = async ({
  name,
  folder,
  data,
}: {
  name: string
  /** The host's folder. */
  folder: string
  data: string
}): Promise<number> => {
  await rm(join(folder, 'pid'), { force: true })
  await mkdir(dirname(CREATED_FOLDERS_FILE), { recursive: true })
  const logFile = join(folder, 'init.log')
  const log = openSync(logFile, 'a')
  const script = join(import.meta.dirname, 'host-init.sh')
  const child = spawn(
    'unshare',
    [...NAMESPACES, 'sh', script, folder, name, data, CREATED_FOLDERS_FILE],
    {
      detached: true,
      stdio: ['ignore', log, log],
      env: { PATH: systemPath(), HOME: process.env['HOME'] ?? '/root' },
      cwd: '/',
    },
  )
  closeSync(log)
  child.unref()
  const exited = new Promise<never>((_, reject) => {
    const fail = async (cause?: unknown) => {
      const text = `start host ${name}: ${await readTail(logFile)}`
      reject(new LabError('not_ready', text, { cause }))
    }
    child.once('error', fail)
    child.once('exit', () => fail())
  })
  exited.catch(() => {
    // A later exit is expected: the host was killed.
  })
  const up = eventually(
    async () => {
      const pid = await initPid(folder)
      if (pid === undefined) throw new Error(`host ${name} is not up`)
      return pid
    },
    { every: 10 },
  )
  return Promise.race([up, exited])
}
