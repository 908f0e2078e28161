// The edits by which a project's files mount the volume in place of the folder. Pure.
// Each new entry is one line that is valid in both block and flow style.

import { relative } from 'node:path'
import { formatStep } from '../../../lib/steps.ts'
import type { LoadedProject } from '../../../spec/compose/load/open-project.ts'
import type { SourceLocation } from '../../../spec/compose/load/source-node.ts'
import { hasFolder } from '../../../spec/compose/placement.ts'
import { locateMount } from '../../../spec/compose/project-paths.ts'
import {
  type Folder,
  type FolderConversion,
  findSubpath,
  toConvertStep,
} from '../../../spec/service/folder-conversion.ts'
import { listFileBinds, listFileMounts, resolveFolder } from './project-folder.ts'

type Converted = Pick<FolderConversion, 'key' | 'mounts'>

type ChangedMount = ReturnType<typeof listChangedMounts>[number]

/** `isEmpty`: Docker would fill such a volume from the image, which it does not do with a folder. */
type ChangeOptions = { folder: Folder; cwd: string; isEmpty: boolean; prefix?: string }

/** No lines if the files have the change already. */
export const describeFileChanges = (
  project: LoadedProject,
  conversion: Converted,
  { folder, cwd, isEmpty, prefix }: ChangeOptions,
): string[] => {
  const { key } = conversion
  const changed = listChangedMounts(project, conversion, folder)
  if (changed.length === 0) return []
  const at = ({ file, line }: SourceLocation): string => {
    const name = findSubpath(cwd, file) === undefined ? file : relative(cwd, file)
    return line === undefined ? name : `${name}:${line}`
  }
  // Services may share one entry through an anchor or `extends`.
  const edits = new Set(
    changed.map(
      (mount) =>
        `${at(locateMount(project, mount))}: replace the mount at ${mount.target} with\n  ${formatMount(mount, key, isEmpty)}`,
    ),
  )
  const {
    files: [file = ''],
    nodeAt,
    locate,
  } = project.source
  const declaration = nodeAt(['volumes'])
    ? [`${at(locate(['volumes'], 'key'))}: add to these volumes`, `  ${quote(key)}: {}`]
    : [`${at({ file })}: add at the top level`, 'volumes:', `  ${quote(key)}: {}`]
  return [
    ...[...edits].flatMap((edit) => edit.split('\n')),
    ...(nodeAt(['volumes', key]) ? [] : declaration),
    ...adviseStandby(project, changed, key, prefix),
  ]
}

/** The deployed mounts count too, since the file may have another path, or a mistyped volume. */
export const listChangedMounts = (
  project: LoadedProject,
  { key, mounts }: Converted,
  folder: Folder,
) =>
  listFileMounts(project).flatMap((mount) => {
    const { type, source, service, target, volume } = mount
    const subpath =
      (type === 'bind' ? findSubpath(folder.source, source) : undefined) ??
      mounts.find((each) => each.service === service && each.target === target)?.subpath
    const isDone = type === 'volume' && source === key && (volume?.subpath ?? '') === subpath
    return subpath === undefined || isDone ? [] : { ...mount, subpath }
  })

const formatMount = (
  { target, read_only, subpath }: ChangedMount,
  key: string,
  isEmpty: boolean,
): string => {
  const flags = [read_only && 'ro', isEmpty && 'nocopy'].filter(Boolean).join(',')
  if (!subpath && !target.includes(':'))
    return quote([key, target, flags].filter(Boolean).join(':'))
  const fields = [
    `type: volume, source: ${quote(key)}, target: ${quote(target)}`,
    read_only && 'read_only: true',
    `volume: {${subpath && `subpath: ${quote(subpath)}, `}nocopy: true}`,
  ]
  return `{${fields.filter(Boolean).join(', ')}}`
}

const quote = (text: string): string =>
  /^(?!(true|false|null)$)[a-z/][\w./:-]*(?<!:)$/i.test(text)
    ? text
    : JSON.stringify(text.replaceAll('$', '$$$$'))

const adviseStandby = (
  project: LoadedProject,
  changed: readonly ChangedMount[],
  key: string,
  prefix: string | undefined,
): string[] => {
  const other = listFileBinds(project).find((bind) => {
    const own = changed.filter(({ service }) => service === bind.service)
    return (
      own.length > 0 &&
      !own.some(({ target }) => target === bind.target) &&
      hasFolder({ volumes: [bind] })
    )
  })
  return other
    ? [
        formatStep(
          toConvertStep(
            `before a move or a standby copy, ${other.service} also needs :ro on its mount at ${other.target}, or if that is a folder that it writes to`,
            resolveFolder(project, other.source),
          ),
          prefix,
        ),
      ]
    : [
        'for a standby copy on another host, declare the volume as',
        `  ${quote(key)}: {x-serfnode: {standby: 5m}}`,
        'for a copy that takes over by itself, see failover in docs/data/standby.md',
      ]
}
