// Sorts the paths that a project mounts from its host into project files, data and the rest.

import { posix } from 'node:path'
import { isWithin } from '../container/mount-path.ts'
import type { LoadedProject } from './load/open-project.ts'
import { childOf, itemsOf, type SourceLocation, textOf } from './load/source-node.ts'
import { splitMount } from './parse/mounts.ts'
import { hostBinds } from './placement.ts'

export type ProjectMount = {
  service: string
  /** Its place in the service's `volumes`. */
  index: number
  /** Absolute, on the machine that has the Compose file. */
  source: string
  target: string
  isReadOnly: boolean
  /** Such as `./data`. Absent if the file has it as an absolute path. */
  path?: string
  /** A service of any profile writes to it, to a part of it, or to a folder around it. */
  isData: boolean
}

/** The bind mounts of all services, whatever their profiles. */
export const listProjectMounts = ({ services, source: files }: LoadedProject): ProjectMount[] => {
  const mounts = Object.entries({ ...files.inactiveServices, ...services }).flatMap(
    ([service, definition]) =>
      hostBinds(definition).map((mount) => ({
        service,
        index: definition.volumes?.indexOf(mount) ?? 0,
        source: mount.source ?? '',
        target: mount.target,
        isReadOnly: mount.read_only === true,
      })),
  )
  const written = mounts.filter(({ isReadOnly }) => !isReadOnly)
  return mounts.map((mount) => ({
    ...mount,
    ...(files.relativePaths.has(mount.source) && {
      path: toRelativePath(files.directory, mount.source),
    }),
    isData: written.some(({ source }) => overlaps(source, mount.source)),
  }))
}

/** Its content is part of the release, unless it turns out to be too large. */
export const isProjectFile = ({ path, isData }: ProjectMount): boolean =>
  path !== undefined && !isData

export const overlaps = (a: string, b: string): boolean => isWithin(a, b) || isWithin(b, a)

/** `.`, `./data` or `../shared`. */
export const toRelativePath = (directory: string, path: string): string => {
  const relative = posix.relative(directory, path) || '.'
  return /^\.\.?(\/|$)/.test(relative) ? relative : `./${relative}`
}

/** Of several entries for a target, as with an override file, the last one counts. */
export const locateMount = (
  { source }: LoadedProject,
  { service, target }: Pick<ProjectMount, 'service' | 'target'>,
): SourceLocation => {
  const path = ['services', service, 'volumes']
  const entry = itemsOf(source.nodeAt(path)).findLast((item) => {
    const written = textOf(childOf(item, 'target')) || splitMount(textOf(item))[1]
    return written !== undefined && posix.resolve(written) === target
  })
  return entry?.at ?? source.locate(path)
}
