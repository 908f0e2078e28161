// Where a scratch copy has room. It never takes the reserve below which a disk counts as nearly full.
import { sum } from 'es-toolkit'
import { CommandError } from '../../../lib/command-error.ts'
import { pause } from '../../../lib/time.ts'
import { assessDisk } from '../../../runtime/health/disk-space.ts'
import { listBindMounts } from '../../../spec/service/mounted-paths.ts'
import type { ServiceSpec } from '../../../spec/service/service-spec.ts'
import { formatSize } from '../../../spec/units.ts'
import { constraintCapability } from '../../../spec/versions/capabilities.ts'
import type { PlacementView } from '../../../views/placement-view.ts'
import type { BackupPart } from '../backup-catalog.ts'

const WATCH_MS = 500
/** An empty database with its log. */
const BASE_BYTES = 200e6

/** Says nothing about the backup. */
export class NoRoomError extends CommandError {}

/** Resolves to a host's name, and to whether it can spare so many bytes. */
export type MeasureRoom = (
  host: string,
) => Promise<{ name: string; disks: Parameters<typeof assessDisk>[1][] }>

/** A loaded dump has indexes and a log beside its rows. */
export const estimateBytes = (parts: readonly BackupPart[]): number => {
  const largest = new Map<string, number>()
  for (const { file, type, bytes } of parts)
    largest.set(file, Math.max(largest.get(file) ?? 0, type === 'dump' ? 2 * bytes : bytes))
  return BASE_BYTES + sum([...largest.values()])
}

/**
 * The hosts of a service's replicas have its image and its paths, and its primary has other work. Any
 * other host of the same processor type will do unless a constraint or a path ties the service.
 */
export const listScratchHosts = (
  { project, service, spec }: { project: string; service: string; spec: ServiceSpec },
  { hosts, replicas, self }: Pick<PlacementView, 'hosts' | 'replicas' | 'self'>,
  architectures: Readonly<Record<string, string>>,
): string[] => {
  const own = replicas
    .filter((each) => each.project === project && each.service === service)
    .sort((a, b) => Number(a.primary ?? false) - Number(b.primary ?? false))
    .flatMap(({ host }) => host ?? [])
  const [first = self] = own
  const isTied =
    listBindMounts(spec.host).length > 0 || !spec.placement.constraints.every(constraintCapability)
  const others = hosts.flatMap(({ id }) =>
    !isTied && architectures[id] === architectures[first] ? id : [],
  )
  return [...new Set([first, ...own, ...others])].filter((id) =>
    hosts.some((host) => host.id === id && host.state === 'up'),
  )
}

/** Throws NoRoomError unless one of the hosts can spare `bytes`. */
export const chooseHostWithRoom = async (
  hosts: readonly string[],
  bytes: number,
  measure: MeasureRoom,
): Promise<string> => {
  const lacks: string[] = []
  for (const host of hosts) {
    const { name, disks } = await measure(host)
    const left = disks.map((disk) => ({ ...disk, bavail: disk.bavail - bytes / disk.bsize }))
    if (!left.some((disk) => assessDisk('engine', disk).bytes.isLow)) return host
    const free = Math.min(...disks.map(({ bavail, bsize }) => bavail * bsize))
    lacks.push(`${name} has ${formatSize(free)} free`)
  }
  const need = bytes > 0 ? `needs about ${formatSize(bytes)} and a reserve` : 'has used up the room'
  throw new NoRoomError(
    'conflict',
    `the scratch copy ${need}: ${lacks.join(', ') || 'no host is up'}`,
  )
}

/** The estimate may be wrong, so this rejects as soon as one of the hosts runs short. It ends with the signal. */
export const watchRoom = async (
  hosts: readonly string[],
  measure: MeasureRoom,
  signal: AbortSignal,
): Promise<void> => {
  for (; !signal.aborted; await pause(WATCH_MS, signal))
    for (const host of hosts)
      await chooseHostWithRoom([host], 0, measure).catch((error: unknown) => {
        // A busy host may miss one look, and a lost one fails the copy anyway.
        if (error instanceof NoRoomError) throw error
      })
}
