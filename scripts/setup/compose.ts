// Provides the real Docker Compose, which tests compare Serfnode with.
import { homedir } from 'node:os'
import { join } from 'node:path'
import { SetupError } from './errors.ts'
import { CACHE } from './paths.ts'
import { run, tryRun } from './run.ts'
import type { Steps } from './steps.ts'
import { systemPath } from './system-path.ts'

const PACKAGE = 'docker-compose=5.5'
const PREFIX = join(CACHE, 'compose')

const INSTALLERS = ['micromamba', 'mamba', 'conda']

/** Has the newest key that the tests use. Some builds report their version only as `dev`. */
const PROBE_FILE = 'services: { app: { image: app, pre_start: [{ command: [probe] }] } }'

const pathFolders = (): string[] => systemPath().split(':').filter(Boolean)

const candidates = (): string[] =>
  [
    ...pathFolders(),
    join(homedir(), '.docker/cli-plugins'),
    '/usr/libexec/docker/cli-plugins',
    join(PREFIX, 'bin'),
  ].map((folder) => join(folder, 'docker-compose'))

const succeeds = (program: string, args: string[], input?: string): Promise<boolean> =>
  tryRun(program, args, { ...(input && { input }) }).then(
    ({ code }) => code === 0,
    () => false,
  )

/** The path of a Compose that is new enough, if this machine has one. */
export const findCompose = async (): Promise<string | undefined> => {
  for (const path of candidates()) {
    if (await succeeds(path, ['-p', 'probe', '-f', '-', 'config', '-q'], PROBE_FILE)) return path
  }
  return undefined
}

const findInstaller = async (): Promise<string | undefined> => {
  const paths = INSTALLERS.flatMap((name) => pathFolders().map((folder) => join(folder, name)))
  for (const path of paths) if (await succeeds(path, ['--version'])) return path
  return undefined
}

/** Installs conda-forge's build into the cache, unless the machine's own is new enough. */
export const ensureCompose = async ({ step }: Steps, signal: AbortSignal): Promise<void> => {
  if (await findCompose()) return
  const installer = await findInstaller()
  if (!installer) {
    const hint = `install it, or one of ${INSTALLERS.join(', ')} so that it can be fetched`
    throw new SetupError('not_ready', `this machine has no Docker Compose 5.5 or newer: ${hint}`)
  }
  const args = ['create', '-y', '-p', PREFIX, '--override-channels', '-c', 'conda-forge', PACKAGE]
  await step('install Docker Compose from conda-forge', (onLine) =>
    run(installer, args, { onLine, signal, timeoutMs: 600_000 }),
  )
}
