// The files in ~/.config/serfnode. None holds a secret.
import { randomUUID } from 'node:crypto'
import { mkdir, rename } from 'node:fs/promises'
import { homedir } from 'node:os'
import { dirname, join } from 'node:path'
import { CommandError } from '../../lib/command-error.ts'
import { writeDurable } from '../../lib/files.ts'

const configFolder = (env: NodeJS.ProcessEnv): string =>
  join(env['XDG_CONFIG_HOME'] || join(env['HOME'] || homedir(), '.config'), 'serfnode')

export const selectionPath = (env: NodeJS.ProcessEnv): string =>
  join(configFolder(env), 'selected.json')

export const clustersFolder = (env: NodeJS.ProcessEnv): string =>
  join(configFolder(env), 'clusters')

export const clusterPath = (name: string, env: NodeJS.ProcessEnv): string =>
  join(clustersFolder(env), `${name}.json`)

/** Commands may run side by side, so each writes under a name of its own first. */
export const saveConfigFile = async (path: string, value: object): Promise<void> => {
  const ownPath = `${path}.${randomUUID()}`
  try {
    await mkdir(dirname(path), { recursive: true })
    await writeDurable(ownPath, `${JSON.stringify(value, null, 2)}\n`)
    await rename(ownPath, path)
  } catch (cause) {
    const hint = 'set XDG_CONFIG_HOME to a folder that you may write to'
    throw new CommandError('failed', `write ${path}`, { cause, hint })
  }
}
