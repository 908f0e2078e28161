// Finds a host for each set of an archive.
import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { isHostReachable } from '../../../connect/engine/host-engines.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { describeError } from '../../../lib/errors.ts'
import { warn } from '../../../lib/terminal/screen.ts'
import { listVolumes } from '../../../views/diagnosis/custody-notes.ts'
import type { PlacementView } from '../../../views/placement-view.ts'
import { findProjectQuietly } from '../../containers/replicas.ts'
import type { OperationContext } from '../../context.ts'
import { findHostView, type VolumeCluster } from '../host-access.ts'
import { warnOfOmissions } from './export-sets.ts'
import { type ImportTarget, openImportTarget } from './import-target.ts'
import type { ArchiveManifest } from './manifest.ts'
import { planRestore, type RestoredSet, type RestoreOptions } from './plan-restore.ts'

export const placeSets = async (
  cluster: VolumeCluster,
  manifest: ArchiveManifest,
  options: RestoreOptions,
  context: OperationContext,
): Promise<ImportTarget[]> => {
  const { sets: existing, architectures } = await cluster.local.get('/v1/volumes/sets')
  const project = options.project ?? (await findProjectQuietly({}, context))
  const sets = planRestore(manifest, existing, { ...options, project })
  const { err } = context
  err.line(`the volumes of ${manifest.project} were copied at ${manifest.created.slice(0, 19)}Z`)
  warnOfOmissions(manifest.omitted, context)
  const targets: ImportTarget[] = []
  for (const set of sets) {
    const { archived, current } = set
    const { host, target } = await chooseHost(cluster, set, options.on, commandPrefix(context))
    const volumes = set.volumes.map(({ name }) => name)
    const kept = current?.volumes.map(({ name }) => name).filter((name) => !volumes.includes(name))
    if (kept?.length && current?.host === host)
      warn(err, `not replaced, though in the same set: ${listVolumes({ volumes: kept })}`)
    if (archived.arch !== architectures[host]) {
      const text = `${target.access.name} is no ${archived.arch} machine, and may misread database files in ${listVolumes({ volumes })}`
      warn(err, text)
    }
    targets.push(target)
  }
  return targets
}

/** Data stays on its host. Otherwise it goes to a host of the old name, this one, or any other. */
export const listCandidates = (
  placement: PlacementView,
  { archived, current }: Pick<RestoredSet, 'archived' | 'current'>,
  on: string | undefined,
): string[] => {
  if (on !== undefined) return [findHostView(placement, on).id]
  const { self, hosts } = placement
  if (current && findHostView(placement, current.host).state !== 'gone') return [current.host]
  const reachable = hosts.filter(isHostReachable)
  // `up` pins such a service to the host where it runs, which is presumably this one.
  const namesakes = archived.is_pinned ? [] : reachable.filter(({ name }) => name === archived.host)
  return [...new Set([...namesakes, { id: self }, ...reachable].map(({ id }) => id))]
}

const chooseHost = async (
  cluster: VolumeCluster,
  set: RestoredSet,
  on: string | undefined,
  prefix: string,
) => {
  const candidates = listCandidates(cluster.placement, set, on)
  const refusals = new Set<string>()
  for (const host of candidates) {
    try {
      return { host, target: await openImportTarget(cluster, host, set.volumes, set.constraints) }
    } catch (error) {
      if (candidates.length === 1 || cluster.local.signal.aborted) throw error
      refusals.add(describeError(error, prefix))
    }
  }
  throw new CommandError('conflict', [...refusals].join('\n'), {
    hint: 'add or label a host that fits, or change the constraints in the Compose file',
  })
}
