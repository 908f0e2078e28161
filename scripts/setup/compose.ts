// Provides the real Docker Compose, which tests compare Serfnode with.
import { homedir } from 'node:os'
import { join } from 'node:path'
import { installFromConda, pathFolders, succeeds } from './conda.ts'
import { CACHE } from './paths.ts'
import type { Steps } from './steps.ts'

const PACKAGE = 'docker-compose=5.5'
const PREFIX = join(CACHE, 'compose')

/** Has the newest key that the tests use. Some builds report their version only as `dev`. */
const PROBE_FILE = 'services: { app: { image: app, pre_start: [{ command: [probe] }] } }'

const candidates = (): string[] =>
  [
    ...pathFolders(),
    join(homedir(), '.docker/cli-plugins'),
    '/usr/libexec/docker/cli-plugins',
    join(PREFIX, 'bin'),
  ].map((folder) => join(folder, 'docker-compose'))

/** The path of a Compose that is new enough, if this machine has one. */
export const findCompose = async (): Promise<string | undefined> => {
  for (const path of candidates()) {
    if (await succeeds(path, ['-p', 'probe', '-f', '-', 'config', '-q'], PROBE_FILE)) return path
  }
  return undefined
}

/** Installs conda-forge's build into the cache, unless the machine's own is new enough. */
export const ensureCompose = async (steps: Steps, signal: AbortSignal): Promise<void> => {
  if (await findCompose()) return
  await installFromConda(
    { title: 'Docker Compose 5.5 or newer', spec: PACKAGE, prefix: PREFIX },
    steps,
    signal,
  )
}
