// Provides ShellCheck without root: the machine's own, or else Debian's or conda-forge's in the cache.
import { join } from 'node:path'
import { describeError } from '../../src/lib/errors.ts'
import { installFromConda, succeeds } from './conda.ts'
import { SetupError } from './errors.ts'
import { CACHE } from './paths.ts'
import type { Steps } from './steps.ts'
import { unpackPackages } from './unpack-packages.ts'

const DEBIAN = join(CACHE, 'shellcheck-debian')
const CONDA = join(CACHE, 'shellcheck')
const CANDIDATES = ['shellcheck', join(DEBIAN, 'usr/bin/shellcheck'), join(CONDA, 'bin/shellcheck')]

export const findShellcheck = async (): Promise<string | undefined> => {
  for (const path of CANDIDATES) if (await succeeds(path, ['--version'])) return path
  return undefined
}

/** Resolves to the program. Throws SetupError if it cannot be fetched. */
export const ensureShellcheck = async (steps: Steps, signal: AbortSignal): Promise<string> => {
  const fromDebian = () =>
    steps.step('fetch ShellCheck from the distribution', (note) =>
      unpackPackages(DEBIAN, ['shellcheck'], note, signal),
    )
  const fromConda = () =>
    installFromConda({ title: 'ShellCheck', spec: 'shellcheck', prefix: CONDA }, steps, signal)
  const problems: string[] = []
  let program = await findShellcheck()
  for (const install of [fromDebian, fromConda]) {
    if (program) break
    await install().catch((error: unknown) => problems.push(describeError(error)))
    program = await findShellcheck()
  }
  if (program) return program
  throw new SetupError('not_ready', `install ShellCheck: ${problems.join('; ')}`)
}
