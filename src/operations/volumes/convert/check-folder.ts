import { findUnsupportedMount } from '../../../drivers/docker/api/prepare-mounts.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { type FolderKind, readFolderKind } from '../../../runtime/volumes/copies/read-folder.ts'
import type { HostAccess } from '../host-access.ts'

/** Throws CommandError unless a volume can replace the path on that host, with these `parts` as subpaths. */
export const checkFolder = async (
  access: HostAccess,
  source: string,
  parts: readonly string[],
  signal: AbortSignal,
): Promise<{ isEmpty: boolean }> => {
  const kind = await readFolderKind(access, source, parts, signal)
  const [fact, hint] = UNFIT_KINDS[kind] ?? (await checkSubpaths(access, parts)) ?? []
  if (fact && hint)
    throw new CommandError('conflict', `${source} on ${access.name} ${fact}`, { hint })
  return { isEmpty: kind === 'empty' }
}

type Refusal = readonly [fact: string, hint: string]

const UNFIT_KINDS: Partial<Record<FolderKind, Refusal>> = {
  file: [
    'is a file, and a volume is a folder',
    'if no service writes to it, mount it with :ro; otherwise put it into a folder, mount that, run up, and convert it',
  ],
  special: ['is a socket, pipe or device, and holds no data', 'keep the mount'],
  missing: ['does not exist', 'restore it; if it never had data, replace the mount with a volume'],
  linked: [
    'has a part that is mounted by itself, and is missing or behind a symbolic link',
    'create that part or mount its real path, and run up',
  ],
}

const checkSubpaths = async (
  { docker }: HostAccess,
  [Subpath]: readonly string[],
): Promise<Refusal | undefined> => {
  if (!Subpath) return undefined
  const mount = { Type: 'volume', Target: '/', VolumeOptions: { Subpath } } as const
  const problem = findUnsupportedMount([mount], (await docker.version()).ApiVersion)
  if (!problem) return undefined
  return [
    `has the part ${Subpath}, which is mounted by itself; ${problem}`,
    'update Docker, or mount the whole folder there and run up',
  ]
}
