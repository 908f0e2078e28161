// The rule that a service's data never changes silently: compares what a container has at each path
// with what it would get, and decides between a warning and a refusal. Pure.

import type { PathScan } from '../../runtime/mounts/probe/scan-path.ts'
import { isSystemPath, isWithin, normalizeMountPath } from '../../spec/container/mount-path.ts'
import { memberOfVolume, withMemberVolumes } from '../../spec/service/members.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import {
  findSourceAt,
  isNewVolume,
  listMountSources,
  type MountSource,
  withInherited,
} from './mount-sources.ts'
import type { MountPlan } from './path-facts.ts'

/** A container of a service, or the record of one that cannot be inspected. */
export type MountHolder = {
  service: string
  hostId: string
  host: string
  mounts: readonly MountSource[]
  /** Only `mounts` are compared, because it may have others too. */
  isPartial?: boolean
  /** The named volumes of a record, which does not say where they are mounted. */
  volumes?: readonly string[]
  /** By target, for each path that has been replaced since the container started: where the held one is now. */
  replaced?: ReadonlyMap<string, string>
}

/** A service that is being deployed. `spec` has the paths of this machine, and `plans` those of the hosts. */
export type NextService = {
  spec: Pick<ServiceSpec, 'host' | 'files' | 'placement' | 'members' | 'replicated'> &
    Partial<Pick<ServiceSpec, 'container'>>
  imageVolumes: readonly string[]
  plans: readonly MountPlan[]
}

export type MountChange = Pick<MountHolder, 'service' | 'hostId' | 'host'> & {
  /** Empty if it is not known. */
  target: string
  from: MountSource | undefined
  to?: MountSource | undefined
  /** If the path is the same, but has been replaced: where the container's folder is now. */
  held?: string | undefined
  plan?: MountPlan | undefined
}

export const compareMounts = (
  { volumes = [], ...holder }: MountHolder,
  next: NextService,
): MountChange[] => [
  ...compareTargets(holder, next),
  ...volumes
    .filter(
      (name) => !next.spec.placement.volumes.includes(name) && !memberOfVolume(next.spec, name),
    )
    .map((name) => ({
      ...holder,
      target: '',
      from: { type: 'volume' as const, name, target: '' },
    })),
]

const compareTargets = (holder: MountHolder, service: NextService): MountChange[] => {
  const { mounts, isPartial, replaced, ...place } = holder
  const next = withInherited(listNextMounts(service, holder), mounts)
  const data = mounts.filter((mount) => isData(mount) && !isComposeFile(mount, next, service))
  if (data.length === 0) return []
  // A mount that is added inside another one hides what is there.
  const added = isPartial ? [] : next.filter((mount) => isData(mount) && !mount.isReadOnly)
  return [...new Set([...data, ...added].map(({ target }) => target))].flatMap((target) => {
    const [from, to] = [findSourceAt(mounts, target), findSourceAt(next, target)]
    const plan = to && findPlan(service.plans, to)
    const change = { ...place, target, from, to, plan }
    if (!from || !isData(from)) return to?.byImage && isNewVolume(to) ? change : []
    if (from.type !== to?.type || from.name !== to.name) return change
    return replaced?.has(target) ? { ...change, held: replaced.get(target) } : []
  })
}

/** With the paths that the holder's host would mount. */
export const listNextMounts = (
  { spec, imageVolumes, plans }: NextService,
  { hostId, mounts }: MountHolder,
) => {
  const member = mounts
    .map(({ name }) => memberOfVolume(spec, name.split('/')[0] ?? ''))
    .find(Boolean)
  return listMountSources(withMemberVolumes(spec.host, spec, member ?? 1), imageVolumes).map(
    (mount): MountSource => {
      const { result } = findPlan(plans, mount) ?? {}
      if (!result) return mount
      const isCopy = result.copy !== undefined && !result.hosts.includes(hostId)
      return isCopy
        ? { ...mount, type: 'files', name: result.path ?? '' }
        : { ...mount, name: result.source }
    },
  )
}

const findPlan = (plans: readonly MountPlan[], { target }: MountSource): MountPlan | undefined =>
  plans.find(({ mount }) => normalizeMountPath(mount.target) === target)

export const isData = ({ type, name }: MountSource): boolean =>
  type === 'volume' || (type === 'path' && !isSystemPath(name))

/** Docker Compose gives a config or secret to a container as a bind mount. */
const isComposeFile = (held: MountSource, next: readonly MountSource[], { spec }: NextService) =>
  held.isReadOnly &&
  !next.some(({ target }) => target === held.target) &&
  spec.files.some(({ path }) => isWithin(path, held.target))

type PathChange = MountChange & Record<'from' | 'to', MountSource>

export const isPathChange = (change: MountChange): change is PathChange =>
  change.from?.type === 'path' && change.to?.type === 'path' && isData(change.to)

/**
 * Whether a folder with content would give way to a new one. A take-over promises the same data, so
 * there any other folder counts. `scan` has no answer for a host that could not be asked.
 */
export const swapsFolder = (
  { from, to, held, plan }: PathChange,
  scan: (path: string) => PathScan | undefined,
  isTakeOver: boolean,
): boolean => {
  if (held !== undefined) return !isDeleted(held) && scan(to.name)?.hasContent === false
  if (scan(from.name)?.hasContent === false) return false
  if (isTakeOver && !from.isReadOnly) return true
  // The content may also be on another host, to which the service then goes.
  if (plan?.result.has_content) return plan.isNew === true
  return scan(to.name)?.hasContent !== true
}

export const isDeleted = (held: string): boolean => held.endsWith('//deleted')
