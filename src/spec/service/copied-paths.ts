// A backup copies paths of a host together with its volumes. In a list of volumes, such a path begins
// with a slash, and that of a folder also ends with one: `/srv/uploads/`, `/srv/app.sqlite`.
import { stableHash } from '../../lib/hash.ts'
import { isSystemPath, isWithin } from '../container/mount-path.ts'

export const COPIED_PATH_PATTERN = /^\/[^\0]{1,4095}$/

export const isCopiedPath = (entry: string): boolean => entry.startsWith('/')

export const isCopiedFile = (entry: string): boolean => isCopiedPath(entry) && !entry.endsWith('/')

/** The copy of a single file is a folder that has it under this name. */
export const COPIED_FILE_NAME = 'file'

/** The volume after which the copies of the entry are named. */
export const toCopiedName = (entry: string): string =>
  isCopiedPath(entry) ? `serfnode-path-${stableHash(entry).slice(0, 12)}` : entry

type Mount = { Type: string; Name?: string | undefined; Source?: string | undefined }

/** Whether a container's mount has some of the entry's files. A mount of `/` or `/var` is for monitoring. */
export const mountsEntry = ({ Type, Name, Source = '' }: Mount, entry: string): boolean =>
  isCopiedPath(entry)
    ? Type === 'bind' &&
      (isWithin(Source, entry) || (isWithin(entry, Source) && !isSystemPath(Source)))
    : Name === entry
