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

/** Starts a host in network, hostname and mount namespaces of its own, and returns the pid of its init process. */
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
  await mkdir(dirname(CREATED_FOLDERS_FILE), { recursive: true })
  return startInit(`host ${name}`, folder, {
    namespaces: ['--net', '--uts', '--mount'],
    script: 'host-init.sh',
    args: [name, data, CREATED_FOLDERS_FILE],
  })
}

/** Starts the process that holds the switch's network namespace. */
export const powerOnSwitch = async (folder: string): Promise<void> => {
  await mkdir(folder)
  await startInit('the switch', folder, {
    namespaces: ['--net'],
    script: 'switch-init.sh',
    args: [],
  })
}

/** Starts a script as PID 1 of new namespaces, to outlive this process. Returns its pid on this machine. */
export const startInit = async (
  subject: string,
  folder: string,
  { namespaces, script, args }: { namespaces: string[]; script: string; args: string[] },
): Promise<number> => {
  await rm(join(folder, 'pid'), { force: true })
  const logFile = join(folder, 'init.log')
  const log = openSync(logFile, 'a')
  const child = spawn(
    'unshare',
    [...namespaces, '--pid', '--fork', 'sh', join(import.meta.dirname, script), folder, ...args],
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
      const text = `start ${subject}: ${await readTail(logFile)}`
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
      if (pid === undefined) throw new Error(`${subject} is not up`)
      return pid
    },
    { every: 10 },
  )
  return Promise.race([up, exited])
}
