import { readdir, stat } from 'node:fs/promises'
import { dirname, join, relative, resolve } from 'node:path'
import { portKey } from '../container/ports.ts'
import type { ChildSettings, HandlerSettings } from '../types.ts'
import { ConfigError } from '../yaml/config-error.ts'
import { readBytesFile, readTextFile } from '../yaml/read-file.ts'
import { loadSettings } from './load-settings.ts'

export const SERFNODE_YML = 'serfnode.yml'

/** A node project as `validate` and `build` see it, without a node's environment. */
export type NodeProject = {
  /** The path of serfnode.yml. */
  path: string
  role: string
  /** In start order. Variables taken from the node's environment are absent. */
  children: ChildSettings[]
  /** The handlers declared under `handlers:`. */
  handlers: HandlerSettings[]
  /** What the image should EXPOSE: `80/tcp`. */
  expose: string[]
  /** Files that serfnode.yml refers to, which must be copied into the image with it. */
  files: string[]
  warnings: string[]
}

/**
 * Reads and validates the project in `folder`.
 * @throws ConfigError if serfnode.yml is missing, unreadable or invalid.
 */
export const readNodeProject = async (folder: string): Promise<NodeProject> =>
  readNodeProjectFile(join(folder, SERFNODE_YML))

/** Like `readNodeProject`, for a file of any name. */
export const readNodeProjectFile = async (path: string): Promise<NodeProject> => {
  const files: string[] = []
  const folder = dirname(resolve(path))
  const recording =
    <T>(read: (file: string) => Promise<T>) =>
    async (file: string): Promise<T> => {
      const content = await read(file)
      files.push(file)
      return content
    }
  const file = { path, text: await readProjectFile(path) }
  const { settings, warnings } = await loadSettings({
    file,
    readFile: recording(readTextFile),
    readBytes: recording(readBytesFile),
    isFile: isFileIn(folder),
  })
  const { role, children, handlers } = settings
  return { path, role, children, handlers, expose: exposedPorts(children), files, warnings }
}

/** A handler outside the project is expected in the base image, which cannot be checked here. */
const isFileIn =
  (folder: string) =>
  async (path: string): Promise<boolean> => {
    if (relative(folder, path).startsWith('..')) return true
    return (await stat(path).catch(() => undefined))?.isFile() ?? false
  }

/** The ports of all children in Docker's notation, in ascending order. */
const exposedPorts = (children: readonly ChildSettings[]): string[] => {
  const ports = children.flatMap((child) => [...child.ports, ...child.expose])
  ports.sort((a, b) => a.container - b.container || a.protocol.localeCompare(b.protocol))
  return [...new Set(ports.map(portKey))]
}

const readProjectFile = async (path: string): Promise<string> => {
  try {
    return await readTextFile(path)
  } catch (error) {
    const { code = 'unknown reason' } = error as NodeJS.ErrnoException
    const missing = code === 'ENOENT' || code === 'ENOTDIR'
    const message = missing
      ? `no such file${await missingFileHint(path)}`
      : `cannot be read: ${code}`
    throw new ConfigError([{ file: path, message }])
  }
}

const missingFileHint = async (path: string): Promise<string> => {
  const names = await readdir(join(path, '..')).catch(() => [])
  const similar = names.find((name) => /^(serfnode\.yaml|(docker-)?compose\.ya?ml)$/.test(name))
  if (similar?.startsWith('serfnode')) return `; rename ${similar} to ${SERFNODE_YML}`
  return '; "serfnode init" writes one'
}
