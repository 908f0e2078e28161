import { readdir, stat } from 'node:fs/promises'
import { dirname, join, relative, resolve } from 'node:path'
import { portKey } from '../container/ports.ts'
import type { ChildSettings, HandlerSettings } from '../types.ts'
import { ConfigError } from '../yaml/config-error.ts'
import { readBytesFile, readTextFile } from '../yaml/read-file.ts'
import { loadSettings } from './load-settings.ts'

export const SERFNODE_YML = 'serfnode.yml'

/** What `validate` and `build` know of a folder, without a node's environment. */
export type NodeProject = {
  /** The path of serfnode.yml. */
  path: string
  role: string
  /** In start order. Variables taken from the node's environment are absent. */
  children: ChildSettings[]
  /** What `handlers:` names. */
  handlers: HandlerSettings[]
  /** What the image should EXPOSE: `80/tcp`. */
  expose: string[]
  /** Files that serfnode.yml names and that must lie beside it in the image. */
  files: string[]
  warnings: string[]
}

/**
 * Reads and checks the project in `folder`.
 * @throws ConfigError when serfnode.yml is missing, unreadable or wrong.
 */
export const readNodeProject = async (folder: string): Promise<NodeProject> =>
  readNodeProjectFile(join(folder, SERFNODE_YML))

/** As readProject, for the path of a file that may have any name. */
export const readNodeProjectFile = async (path: string): Promise<NodeProject> => {
  const files: string[] = []
  const folder = dirname(resolve(path))
  const noted =
    <T>(read: (file: string) => Promise<T>) =>
    async (file: string): Promise<T> => {
      const found = await read(file)
      files.push(file)
      return found
    }
  const file = { path, text: await readExisting(path) }
  const { settings, warnings } = await loadSettings({
    file,
    readFile: noted(readTextFile),
    readBytes: noted(readBytesFile),
    isFile: isFileIn(folder),
  })
  const { role, children, handlers } = settings
  return { path, role, children, handlers, expose: exposedPorts(children), files, warnings }
}

/** What a handler names by an absolute path is in the image, of which nothing is known here. */
const isFileIn =
  (folder: string) =>
  async (path: string): Promise<boolean> => {
    if (relative(folder, path).startsWith('..')) return true
    return (await stat(path).catch(() => undefined))?.isFile() ?? false
  }

/** The ports of all children as Docker writes them, lowest first. */
export const exposedPorts = (children: readonly ChildSettings[]): string[] => {
  const ports = children.flatMap((child) => [...child.ports, ...child.expose])
  ports.sort((a, b) => a.container - b.container || a.protocol.localeCompare(b.protocol))
  return [...new Set(ports.map(portKey))]
}

const readExisting = async (path: string): Promise<string> => {
  try {
    return await readTextFile(path)
  } catch (error) {
    const { code = 'unknown reason' } = error as NodeJS.ErrnoException
    const missing = code === 'ENOENT' || code === 'ENOTDIR'
    const found = missing ? `no such file${await otherName(path)}` : `cannot be read: ${code}`
    throw new ConfigError([{ file: path, message: found }])
  }
}

const otherName = async (path: string): Promise<string> => {
  const names = await readdir(join(path, '..')).catch(() => [])
  const near = names.find((name) => /^(serfnode\.yaml|(docker-)?compose\.ya?ml)$/.test(name))
  if (near?.startsWith('serfnode')) return `; rename ${near} to ${SERFNODE_YML}`
  return '; "serfnode init" writes one'
}
