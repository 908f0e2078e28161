// Looks at a project's mounted paths on this machine and on the hosts, plans what each replica mounts,
// and compares that with what the containers have. It sends nothing.

import { uniq } from 'es-toolkit'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import { isProjectFile, listProjectMounts } from '../../spec/compose/project-paths.ts'
import { listBindMounts } from '../../spec/service/mounted-paths.ts'
import type { Specs } from '../../spec/service/service-spec.ts'
import { isJob, type ServiceSpec } from '../../spec/service/service-spec.ts'
import { selectsHosts } from '../../spec/versions/capabilities.ts'
import { compareMounts, isPathChange, type MountChange, swapsFolder } from './compare-mounts.ts'
import { findEmptySwaps } from './empty-volumes.ts'
import type { ObservedMounts } from './judge-mounts.ts'
import { type DataFolder, groupDataFolders, locateFolder } from './locate-folder.ts'
import type { MountDeps } from './mount-deps.ts'
import { observeHolders, scanHost } from './observe-holders.ts'
import { observePaths } from './observe-paths.ts'
import { describeOutsideLinks } from './outside-links.ts'
import type { PathFacts, PlacedMount } from './path-facts.ts'
import { placeFolder } from './place-folder.ts'
import { type FolderPlan, listFounders, planDataFolder } from './plan-data-folder.ts'
import { isOwnToEachHost, planHostPath, toUncheckedPath } from './plan-host-path.ts'
import { planProjectFile } from './plan-project-file.ts'

/** A service to deploy. `spec` has the paths of this machine. */
export type DraftService = { spec: ServiceSpec; imageVolumes: readonly string[] }

export type ChangeRules = {
  isTakeOver?: boolean
  allowNewFolders?: boolean | undefined
  allowNewVolumes?: boolean | undefined
  /** The mounts are those of a one-off container, which replaces none. */
  isOneOff?: boolean
  /** False: existing containers stay. */
  recreate?: boolean | undefined
}

type PathPlans = Pick<ObservedMounts, 'plans' | 'steps' | 'facts'>

export const observeMounts = async (
  project: LoadedProject,
  drafts: Readonly<Record<string, DraftService>>,
  rules: ChangeRules,
  deps: MountDeps,
): Promise<ObservedMounts> => {
  const specs = Object.fromEntries(Object.entries(drafts).map(([name, { spec }]) => [name, spec]))
  const [paths, holders] = await Promise.all([
    planPaths(project, specs, deps),
    observeHolders(project.name, specs, deps),
  ])
  const next = Object.fromEntries(
    Object.entries(drafts).map(([name, draft]) => {
      const plans = paths.plans.filter(({ mount }) => mount.service === name)
      return [name, { ...draft, plans }]
    }),
  )
  const changes = holders
    .flatMap((holder) => compareMounts(holder, next[holder.service]!))
    // `run --volume` is meant, and the next run of a job has a new container anyway.
    .filter(({ service, plan, held }) =>
      rules.isOneOff ? plan && !held : !(held && isJob(specs[service]!)),
    )
  const applied = rules.recreate === false ? [] : changes
  return {
    ...paths,
    changes: applied,
    swaps: [
      ...(rules.allowNewFolders ? [] : await findSwaps(changes, rules, deps)),
      ...(rules.allowNewVolumes || rules.isOneOff
        ? []
        : await findEmptySwaps(project, next, { holders, changes: applied }, deps)),
    ].filter(({ to }) => !(rules.allowNewFolders && to?.type === 'path')),
    linkWarnings: await describeOutsideLinks(listSentPaths(paths), project),
  }
}

const findSwaps = async (
  changes: readonly MountChange[],
  { isTakeOver = false }: ChangeRules,
  deps: MountDeps,
): Promise<MountChange[]> => {
  const ofPaths = changes.filter(isPathChange)
  // A dry run without a node cannot look at the host.
  if (ofPaths.length === 0 || deps.cluster.hosts.length === 0) return []
  const scanned = deps.engines.map(async (engine) => {
    const own = ofPaths.filter(({ hostId }) => hostId === engine.hostId)
    const paths = own.flatMap(({ from, to }) => [from.name, to.name])
    return [engine.hostId, (await scanHost(engine, paths, deps))?.scans] as const
  })
  const scans = new Map(await Promise.all(scanned))
  return ofPaths.filter((change) =>
    swapsFolder(change, (path) => scans.get(change.hostId)?.get(path), isTakeOver),
  )
}

const planPaths = async (
  project: LoadedProject,
  specs: Specs,
  deps: MountDeps,
): Promise<PathPlans> => {
  const { cluster, progress, isLocalEngine } = deps
  const mounts = listPlacedMounts(project, specs)
  const isOnlyMachine = isLocalEngine && cluster.hosts.length === 1
  const needsCheck = (mount: PlacedMount): boolean =>
    mount.path !== undefined || !(isOwnToEachHost(mount) || (isOnlyMachine && !mount.selectsHosts))
  // A dry run starts no node, and so may have no host.
  if (cluster.hosts.length === 0 || !mounts.some(needsCheck))
    return { plans: mounts.map((mount) => ({ mount, result: toUncheckedPath(mount) })), steps: [] }

  if (progress.rewrites) progress.update('checking the mounted paths')
  const folders = groupDataFolders(mounts, listProjectMounts(project))
  const facts = await observePaths(project, { mounts, folders }, deps)
  const data = await Promise.all(folders.map((folder) => planFolder(folder, specs, facts, deps)))
  const plans = [
    ...mounts.filter(isProjectFile).map((mount) => planProjectFile(mount, facts)),
    ...data.flatMap((folder) => folder.plans),
    ...mounts.filter(({ path }) => path === undefined).map((mount) => planHostPath(mount, facts)),
  ]
  return { plans, steps: data.flatMap(({ steps }) => steps), facts }
}

/** The paths beside the Compose file whose content leaves this machine: new copies, and new folders. */
const listSentPaths = ({ plans, steps, facts }: PathPlans): string[] =>
  uniq([
    ...plans
      .filter(({ copyFrom }) => copyFrom === 'local' || (copyFrom && facts?.isOnHost))
      .filter(({ result }) => !facts?.deployed.some(({ copy }) => copy === result.copy))
      .map(({ mount }) => mount.source),
    ...steps.flatMap(({ fillFrom }) => fillFrom ?? []),
  ])

/** Without the mounts that `run --volume` has replaced. */
export const listPlacedMounts = (project: LoadedProject, specs: Specs): PlacedMount[] =>
  listProjectMounts(project).flatMap((mount) => {
    const spec = Object.hasOwn(specs, mount.service) ? specs[mount.service] : undefined
    const binds = listBindMounts(spec?.host ?? {})
    if (
      !spec ||
      !binds.some(({ source, target }) => source === mount.source && target === mount.target)
    )
      return []
    const { bind } = project.services[mount.service]?.volumes?.[mount.index] ?? {}
    const isGlobal = spec.placement.is_global
    return {
      ...mount,
      selectsHosts: selectsHosts(spec),
      isGlobal,
      isPerHost: isGlobal || (selectsHosts(spec) && spec.replicas > 1),
      mayCreate: bind?.create_host_path !== false,
    }
  })

const planFolder = async (
  folder: DataFolder,
  specs: Specs,
  facts: PathFacts,
  deps: MountDeps,
): Promise<FolderPlan> => {
  const location = locateFolder(folder, facts)
  const placements = new Map<string, string[]>()
  for (const mount of listFounders(folder, location, facts))
    placements.set(mount.service, await placeFolder(mount, specs[mount.service]!, facts, deps))
  return planDataFolder(folder, location, placements, facts)
}
