import { access } from 'node:fs/promises'
import { run, tryRun } from './run.ts'
import type { ReportProgress, Steps } from './steps.ts'

const env = { DEBIAN_FRONTEND: 'noninteractive' }
// Another apt may hold the lock, for example after a boot.
const WAIT_FOR_LOCK = ['-o', 'DPkg::Lock::Timeout=120']

/** Whether this machine is Debian or a derivative, with apt. */
export const hasApt = (): Promise<boolean> =>
  access('/usr/bin/apt-get').then(
    () => true,
    () => false,
  )

const isKnown = async (name: string): Promise<boolean> =>
  (await tryRun('apt-cache', ['show', '--no-all-versions', name])).stdout !== ''

/**
 * Installs packages, and the `optional` ones if the release has them. An unreachable repository does not
 * fail the update, because the packages may come from another one.
 */
export const aptInstall = async (
  names: string[],
  {
    optional = [],
    note,
    signal,
  }: { optional?: string[]; note: ReportProgress; signal: AbortSignal },
): Promise<void> => {
  note('apt-get update')
  const options = { env, signal, onLine: note, timeoutMs: 300_000 }
  await tryRun('apt-get', [...WAIT_FOR_LOCK, 'update'], options)
  const extra: string[] = []
  for (const name of optional) if (await isKnown(name)) extra.push(name)
  const packages = [...names, ...extra]
  await run(
    'apt-get',
    [...WAIT_FOR_LOCK, 'install', '-y', '--no-install-recommends', ...packages],
    {
      ...options,
      timeoutMs: 900_000,
    },
  )
}

/** Of the programs whose package has another name. */
const PACKAGES: Readonly<Record<string, string>> = { certutil: 'libnss3-tools' }

/** Installs the package of a program that is missing, if we are root. Otherwise its users report it. */
export const ensureAptProgram = async (
  name: string,
  { step }: Steps,
  signal: AbortSignal,
  companions: readonly string[] = [],
): Promise<void> => {
  const isInstalled = (await tryRun('sh', ['-c', `command -v ${name}`])).code === 0
  if (isInstalled || process.getuid?.() !== 0 || !(await hasApt())) return
  await step(`install ${name} from the distribution`, (note) =>
    aptInstall([PACKAGES[name] ?? name, ...companions], { note, signal }),
  )
}
