import { chmod, chown, lstat, mkdir, readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { createSandbox, type Sandbox, type SandboxLookup } from './sandbox.ts'
import type { HandlerSpec } from './types.ts'

/**
 * Reserved for handlers: nothing else in the container may use them. Serf has 60000, dnsmasq 60001.
 */
export const FIRST_UID = 60_100
export const LAST_UID = 60_999

type UidRange = { first: number; last: number }

type AllocateSandboxesOptions = {
  specs: readonly HandlerSpec[]
  /** Holds a folder for each handler. */
  dir: string
  /** The Docker socket, for handlers that request it. */
  socketPath?: string | undefined
  /** By default those of the node's own handlers. */
  uids?: UidRange
}

/**
 * Allocates a uid for each concurrent run, and a folder for each handler. Processes that a killed
 * agent left under these uids are killed first. Rejects if there are not enough uids.
 */
export const allocateSandboxes = async (
  options: AllocateSandboxesOptions,
): Promise<SandboxLookup> => {
  const { specs, dir, socketPath, uids = { first: FIRST_UID, last: LAST_UID } } = options
  await killLeftovers(uids)
  // Each handler can reach its own folder, but cannot list the others.
  await mkdir(dir, { recursive: true })
  await chmod(dir, 0o711)
  const bySpec = new Map<HandlerSpec, Sandbox[]>()
  const names = new Set<string>()
  let uid = uids.first
  for (const spec of specs) {
    const gid = uid
    const count = sandboxCount(spec)
    if (uid + count - 1 > uids.last) {
      throw new RangeError(`more than ${uids.last - uids.first + 1} handlers at the same time`)
    }
    const handlerDir = join(dir, folderName(spec.name, names))
    await mkdir(handlerDir, { recursive: true })
    await chmod(handlerDir, 0o770)
    await chown(handlerDir, uid, gid)
    const socket = spec.dockerSocket ? socketPath : undefined
    const groups = socket === undefined ? [] : [(await stat(socket)).gid]
    const sandboxes = Array.from({ length: count }, (_, slot) =>
      createSandbox({
        uid: gid + slot,
        gid,
        groups,
        dir: handlerDir,
        env: socket === undefined ? {} : { DOCKER_HOST: `unix://${socket}` },
      }),
    )
    bySpec.set(spec, sandboxes)
    uid += count
  }
  return (spec) => bySpec.get(spec) ?? []
}

/** A module is one process, whatever its concurrency. */
export const sandboxCount = ({
  kind,
  concurrency,
}: Pick<HandlerSpec, 'kind' | 'concurrency'>): number => (kind === 'module' ? 1 : concurrency)

/** `a/b` and `a_b` must not share a folder. */
const folderName = (name: string, taken: Set<string>): string => {
  let folder = name.replaceAll('/', '_')
  while (taken.has(folder)) folder += '_'
  taken.add(folder)
  return folder
}

/** Kills every process in this container that has one of these uids. */
const killLeftovers = async ({ first, last }: UidRange): Promise<void> => {
  const uids = new Set<number>()
  for (const name of await readdir('/proc')) {
    if (!/^\d+$/.test(name)) continue
    const { uid } = (await lstat(`/proc/${name}`).catch(() => undefined)) ?? {}
    if (uid !== undefined && uid >= first && uid <= last) uids.add(uid)
  }
  const sandboxes = [...uids].map((uid) =>
    createSandbox({ uid, gid: uid, groups: [], dir: '/', env: {} }),
  )
  await Promise.all(sandboxes.map((sandbox) => sandbox.kill()))
}
