import { open, readdir, stat } from 'node:fs/promises'
import { basename, extname, join } from 'node:path'
import { sumBy } from 'es-toolkit'
import { describeError } from '../../lib/errors.ts'
import { FIRST_UID, LAST_UID, sandboxCount } from './allocate-sandboxes.ts'
import { eventKeyFromFileName } from './event-keys.ts'
import { BUNDLE_SUFFIX, type HandlerSpec } from './types.ts'

/** A handler as serfnode.yml declares it. */
export type DeclaredHandler = {
  /** As written in the file. */
  name: string
  /** An absolute path. */
  file: string
  /** Event keys. */
  events: readonly string[]
  timeoutMs?: number
  concurrency?: number
  dockerSocket?: boolean
}

type DiscoveredHandlers = { specs: HandlerSpec[]; warnings: string[] }

export const DEFAULT_TIMEOUT_MS = 30_000
const MAX_SANDBOXES = LAST_UID - FIRST_UID + 1
const MODULE_EXTENSIONS = new Set(['.ts', '.mts', '.cts', '.js', '.mjs', '.cjs'])
/** Files that are not handlers: helpers such as `_shared.ts`, hidden files, and data. */
const IGNORED_FILE = /^[._]|\.d\.[mc]?ts$|\.(md|txt|json)$/

/**
 * Finds the handlers that serfnode.yml declares, and those in `dir` by their file names. A declared
 * file counts only once. A handler that cannot run is skipped with a warning.
 */
export const findHandlers = async (
  dir: string,
  declared: readonly DeclaredHandler[] = [],
): Promise<DiscoveredHandlers> => {
  const specs: HandlerSpec[] = []
  const warnings: string[] = []
  const add = async (handler: DeclaredHandler, inFolder: boolean): Promise<void> => {
    try {
      const kind = await detectKind(handler.file)
      const events = inFolder && kind === 'module' ? ['*'] : handler.events
      if (events.length === 0) throw new Error(NO_EVENT_MESSAGE)
      const spec: HandlerSpec = {
        name: handler.name,
        file: handler.file,
        kind,
        events,
        timeoutMs: handler.timeoutMs ?? DEFAULT_TIMEOUT_MS,
        concurrency: handler.concurrency ?? 1,
        dockerSocket: handler.dockerSocket ?? false,
      }
      const used = sumBy([...specs, spec], sandboxCount)
      if (used > MAX_SANDBOXES)
        throw new Error(`all handlers together may have at most ${MAX_SANDBOXES} runs at once`)
      specs.push(spec)
    } catch (error) {
      warnings.push(`handler ${handler.name} is not run: ${describeError(error)}`)
    }
  }
  for (const handler of declared) await add(handler, false)
  const files = new Set(declared.map(({ file }) => file))
  const names = new Set(declared.map(({ name }) => name))
  const paths = await listHandlerFiles(dir).catch((error: unknown) => {
    warnings.push(`handlers in ${basename(dir)}/ are not run: ${describeError(error)}`)
    return []
  })
  for (const file of paths) {
    if (files.has(file)) continue
    const fileName = basename(file)
    const name = names.has(fileName) ? join(basename(dir), fileName) : fileName
    const key = eventKeyFromFileName(fileName)
    await add({ name, file, events: key === undefined ? [] : [key] }, true)
  }
  return { specs, warnings }
}

const NO_EVENT_MESSAGE =
  'its name is not an event; expected a name such as member-join.sh, user.NAME.sh, query.NAME.sh or all.sh; if it is not a handler, begin its name with _'

const listHandlerFiles = async (dir: string): Promise<string[]> => {
  const entries = await readdir(dir, { withFileTypes: true }).catch((error: unknown) => {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return []
    throw error
  })
  return entries
    .filter((entry) => !entry.isDirectory() && !IGNORED_FILE.test(entry.name))
    .filter(({ name }) => !name.endsWith(BUNDLE_SUFFIX))
    .map(({ name }) => join(dir, name))
    .sort()
}

const ANY_EXECUTE = 0o111
const OTHERS_READ = 0o004

/**
 * A file is a module by its extension, unless it is executable and has a `#!` line. Throws if a uid
 * other than the owner's could not run it.
 */
const detectKind = async (file: string): Promise<HandlerSpec['kind']> => {
  const stats = await stat(file).catch(() => undefined)
  if (!stats?.isFile()) throw new Error(stats ? 'it is not a file' : 'there is no such file')
  const { mode } = stats
  const isModule =
    MODULE_EXTENSIONS.has(extname(file)) &&
    !((mode & ANY_EXECUTE) !== 0 && (await hasHashBang(file)))
  if ((mode & OTHERS_READ) === 0) throw new Error('only its owner may read it: chmod a+r')
  if (isModule) return 'module'
  if ((mode & 0o001) === 0) throw new Error('it is not executable: chmod a+x')
  return 'executable'
}

const hasHashBang = async (path: string): Promise<boolean> => {
  const file = await open(path, 'r')
  try {
    const { buffer } = await file.read(Buffer.alloc(2), 0, 2, 0)
    return buffer.toString('latin1') === '#!'
  } finally {
    await file.close()
  }
}
