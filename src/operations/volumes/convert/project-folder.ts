// What a project's files say about a folder that is to become a volume. Pure.
import { basename, isAbsolute, resolve } from 'node:path'
import { CommandError } from '../../../lib/command-error.ts'
import type { LoadedProject } from '../../../spec/compose/load/open-project.ts'
import { textOf } from '../../../spec/compose/load/source-node.ts'
import { toRelativePath } from '../../../spec/compose/project-paths.ts'
import { isWithin } from '../../../spec/container/mount-path.ts'
import {
  type Folder,
  findSubpath,
  folderName,
  toConvertStep,
} from '../../../spec/service/folder-conversion.ts'
import { parseCopyName, VOLUME_NAME_PATTERN } from '../../../spec/service/volume-copies.ts'

/** Leaves room for the suffix of a copy. */
const MAX_NAME_LENGTH = 200

/** Also those of inactive profiles. */
export const listFileMounts = ({ services, source }: LoadedProject) =>
  Object.entries({ ...services, ...source.inactiveServices }).flatMap(
    ([service, { volumes = [] }]) =>
      volumes.map((mount) => ({ ...mount, source: mount.source ?? '', service })),
  )

export const listFileBinds = (project: LoadedProject) =>
  listFileMounts(project).filter(({ type }) => type === 'bind')

/** A relative path is read as in the file, unless only from `cwd` it leads to a mounted folder. */
export const resolveFolder = (
  project: LoadedProject,
  text: string,
  cwd = project.source.directory,
): Folder => {
  const { directory, relativePaths } = project.source
  const isMounted = (path: string): boolean =>
    listFileBinds(project).some(({ source }) => findSubpath(path, source) === '')
  const source =
    [directory, cwd].map((base) => resolve(base, text)).find(isMounted) ?? resolve(directory, text)
  const isOwn = !isAbsolute(text) || relativePaths.has(source) || isWithin(source, directory)
  return isOwn ? { source, path: toRelativePath(directory, source) } : { source }
}

/** The volume's key in the file, and its name on the engine. */
export const nameVolume = (project: LoadedProject, folder: Folder, given: string | undefined) => {
  const key =
    given ??
    (basename(folder.source)
      .replace(/[^\w.-]+/g, '-')
      .replace(/^[_.-]+/, '') ||
      'data')
  // `project.volumes` lacks those that no service mounts yet.
  const declared = (field: string) => project.source.nodeAt(['volumes', key, field])
  const volume = textOf(declared('name')) || `${project.name}_${key}`
  const isExternal = declared('external') && textOf(declared('external')) !== 'false'
  const refuse = (reason: string): never => {
    throw new CommandError('usage', reason, {
      hint: [toConvertStep('choose another name', folder, 'NAME')],
    })
  }
  if (!VOLUME_NAME_PATTERN.test(key) || parseCopyName(volume) || volume.length > MAX_NAME_LENGTH)
    refuse(`${key} cannot be the name of a volume`)
  if (isExternal || (textOf(declared('driver')) || 'local') !== 'local' || declared('driver_opts'))
    refuse(`the file's volume ${key} is external, or has a driver or driver_opts`)
  const isInUse = listFileMounts(project).some(
    ({ type, source }) => type === 'volume' && source === key,
  )
  const isUnchanged = listFileBinds(project).some(
    ({ source }) => findSubpath(folder.source, source) === '',
  )
  if (given === undefined && isInUse && isUnchanged) refuse(`the file has a volume ${key} already`)
  return { key, volume }
}

/**
 * A service that mounts a folder above this one would go on seeing the old files. Returns warnings for
 * readers and for mounts of the whole project, which are usually there for its code.
 */
export const checkOuterMounts = (project: LoadedProject, folder: Folder): string[] =>
  listFileBinds(project)
    .filter(({ source }) => findSubpath(source, folder.source))
    .map(({ service, source, read_only }) => {
      const outer = resolveFolder(project, source)
      const fact = `${service} mounts ${folderName(outer)}, which contains ${folderName(folder)}`
      if (read_only || findSubpath(source, project.source.directory) !== undefined)
        return `${fact}; there it will still see the folder, and not the volume`
      throw new CommandError('conflict', `${fact}, and may write to it`, {
        hint: [toConvertStep('convert all of it', outer)],
      })
    })
