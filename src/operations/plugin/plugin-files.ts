// The scripts that make Serfnode a plugin of the docker command. Another program's file is only
// ever renamed.

import { lstat, mkdir, readFile, rename, unlink } from 'node:fs/promises'
import { join } from 'node:path'
import * as v from 'valibot'
import { getConfigFolders } from '../../drivers/docker/endpoint/resolve.ts'
import { CommandError } from '../../lib/command-error.ts'
import { embedScript } from '../../lib/embed-script.ts'
import { readFileIfExists, writeDurable } from '../../lib/files.ts'
import { parseJsonAs } from '../../lib/json-schemas.ts'
import { shellQuote } from '../../lib/strings.ts'

export type PluginName = 'serfnode' | 'compose'

/** Later versions recognize the script by this. */
const HEADER = '#!/bin/sh\n# Written by: serfnode plugin install\n'
export const HIDE_FLAGS = embedScript('./hide-flags.sh', import.meta.url).trim()
const MAX_SCRIPT_BYTES = 16_384

/** Docker searches it before the folders that packages install into. */
const SYSTEM_FOLDER = '/usr/local/lib/docker/cli-plugins'

const ConfigSchema = v.object({ cliPluginsExtraDirs: v.array(v.string()) })

/** Where to install, and the folders that Docker searches before that one. */
type PluginFolders = { target: string; earlier: readonly string[] }

const pluginPath = (folder: string, name: PluginName): string => join(folder, `docker-${name}`)

/** Docker would take any name that begins with `docker-` for a plugin. */
const backupPath = (folder: string, name: PluginName): string =>
  join(folder, `original-docker-${name}`)

const findOwner = async (path: string): Promise<'serfnode' | 'other' | undefined> => {
  const stats = await lstat(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error
  })
  if (!stats) return undefined
  const isSmallFile = stats.isFile() && stats.size <= MAX_SCRIPT_BYTES
  return isSmallFile && (await readFile(path, 'utf8')).startsWith(HEADER) ? 'serfnode' : 'other'
}

/** `program` is the command line that starts Serfnode. Resolves to what was done, in lines. */
export const installPlugin = async (
  name: PluginName,
  program: readonly string[],
  { target, earlier }: PluginFolders,
): Promise<string[]> => {
  for (const folder of earlier) await assertNotHiddenBy(pluginPath(folder, name))
  const [path, backup] = [pluginPath(target, name), backupPath(target, name)]
  const isTaken = (await findOwner(path)) === 'other'
  if (isTaken && (await findOwner(backup))) {
    throw new CommandError('failed', `cannot keep ${path} as ${backup}, which exists`, {
      hint: 'remove the one that you do not need, and repeat this command',
    })
  }
  await mkdir(target, { recursive: true })
  if (isTaken) await rename(path, backup)
  const words = name === 'compose' ? [...program, 'compose'] : program
  const script = `${HEADER}${HIDE_FLAGS}\nexec ${words.map(shellQuote).join(' ')} "$@"\n`
  await writeDurable(path, script, 0o755)
  return [
    ...(isTaken ? [`kept the previous plugin as ${backup}`] : []),
    `installed docker ${name}: ${path}`,
  ]
}

const assertNotHiddenBy = async (path: string): Promise<void> => {
  if ((await findOwner(path)) !== 'other') return
  throw new CommandError('failed', `Docker would go on using ${path}, which it finds first`, {
    hint: 'move that file to another folder, and repeat this command',
  })
}

/** Resolves to what was done, in lines. */
export const uninstallPlugin = async (name: PluginName, folder: string): Promise<string[]> => {
  const [path, backup] = [pluginPath(folder, name), backupPath(folder, name)]
  const owner = await findOwner(path)
  if (owner === 'other') return []
  if (await findOwner(backup)) {
    await rename(backup, path)
    return [`restored the previous ${path}`]
  }
  if (!owner) return []
  await unlink(path)
  return [`removed ${path}`]
}

export const findPluginFolders = async (
  { system }: { system?: boolean },
  env: NodeJS.ProcessEnv,
): Promise<PluginFolders> => {
  const { config } = getConfigFolders(env)
  const parsed = parseJsonAs(ConfigSchema, await readFileIfExists(join(config, 'config.json')))
  const own = join(config, 'cli-plugins')
  const folders = [...(parsed?.cliPluginsExtraDirs ?? []), own, SYSTEM_FOLDER]
  const target = system ? SYSTEM_FOLDER : own
  return { target, earlier: folders.slice(0, folders.indexOf(target)) }
}
