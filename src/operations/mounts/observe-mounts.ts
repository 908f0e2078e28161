// What `up` does about bind mounts: it looks at the paths on this machine and on the hosts, decides
// what each replica mounts, and sends what the hosts lack. docs/reference/mounts-and-secrets.md has the rules.

import { CommandError } from '../../lib/command-error.ts'
import { describeError } from '../../lib/errors.ts'
import { printable } from '../../lib/terminal/printable.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { closeManagedRoot, MANAGED_ROOT } from '../../runtime/mounts/managed-root.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import { isProjectFile, listProjectMounts, locateMount } from '../../spec/compose/project-paths.ts'
import { PROJECT_FILES_CAPABILITY } from '../../spec/service/capabilities.ts'
import { listBindMounts } from '../../spec/service/mounted-paths.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import { selectsHosts } from '../../spec/versions/capabilities.ts'
import { ConfigError, type ConfigProblem, formatProblem } from '../../spec/yaml/config-error.ts'
import { checkProjectSupport } from '../hosts/check-capabilities.ts'
import type { Specs } from '../up/adjust-specs.ts'
import { type ChangeRules, checkChanges, type MountChanges } from './check-changes.ts'
import { compareMounts } from './compare-mounts.ts'
import { applyFolderStep, sendCopy } from './deliver-paths.ts'
import { type DataFolder, groupDataFolders, locateFolder } from './locate-folder.ts'
import type { MountDeps } from './mount-deps.ts'
import { observeHolders } from './observe-holders.ts'
import { observePaths } from './observe-paths.ts'
import { warnOfLinks } from './outside-links.ts'
import { type MountPlan, type PathFacts, type PlacedMount, scanOn, unique } from './path-facts.ts'
import { placeFolder } from './place-folder.ts'
import {
  type FolderPlan,
  type FolderStep,
  listFounders,
  planDataFolder,
} from './plan-data-folder.ts'
import { isOwnToEachHost, planHostPath, toUncheckedPath } from './plan-host-path.ts'
import { planAfterFailedCopy, planProjectFile } from './plan-project-file.ts'

/** A service to deploy. `spec` has the paths of this machine. */
export type DraftService = { spec: ServiceSpec; imageVolumes: readonly string[] }

type PathPlans = { plans: MountPlan[]; steps: FolderStep[]; facts?: PathFacts }

/** Sends nothing unless all checks have passed: a folder that was filled would no longer be new. */
export const prepareMounts = async (
  project: LoadedProject,
  drafts: Readonly<Record<string, DraftService>>,
  rules: ChangeRules,
  deps: MountDeps & { isDryRun: boolean },
): Promise<{ plans: MountPlan[]; changes: MountChanges }> => {
  const { context, progress } = deps
  const specs = Object.fromEntries(Object.entries(drafts).map(([name, { spec }]) => [name, spec]))
  const [{ plans, steps, facts }, holders] = await Promise.all([
    planPaths(project, specs, deps),
    observeHolders(project.name, specs, deps),
  ])
  const found = holders.flatMap((holder) => {
    const own = plans.filter(({ mount }) => mount.service === holder.service)
    return compareMounts(holder, { ...drafts[holder.service]!, plans: own })
  })
  const changes = await checkChanges(project, found, { ...rules, specs }, deps)
  if (!facts) return { plans, changes }
  await warnOfLinks(listSentPaths({ plans, steps }, facts), project, deps)
  if (!deps.isDryRun) {
    for (const [index, plan] of plans.entries()) plans[index] = await deliverCopy(plan, facts, deps)
    for (const { docker, hostId = '' } of deps.engines)
      if (scanOn(facts, hostId, MANAGED_ROOT).isOpen) await closeManagedRoot(docker, context.signal)
    for (const step of steps) await applyFolderStep(step, facts, deps)
  }
  progress.done()
  for (const warning of locateMessages(project, plans, 'warning'))
    warn(context.err, printable(formatProblem(warning)))
  return { plans, changes }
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
  const problems = locateMessages(project, plans, 'problem')
  if (problems.length > 0) throw new ConfigError(problems)
  const isUsed = plans.some(({ result }) => result.copy)
  checkProjectSupport({ capability: PROJECT_FILES_CAPABILITY, isUsed }, cluster, project.name)
  return { plans, steps: data.flatMap(({ steps }) => steps), facts }
}

/** The paths beside the Compose file whose content leaves this machine: new copies, and new folders. */
const listSentPaths = ({ plans, steps }: PathPlans, facts: PathFacts): string[] =>
  unique([
    ...plans
      .filter(({ copyFrom }) => copyFrom === 'local' || (copyFrom && facts.isOnHost))
      .filter(({ result }) => !facts.deployed.some(({ copy }) => copy === result.copy))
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

/** A path that a host has can be deployed without its copy. */
const deliverCopy = async (
  plan: MountPlan,
  facts: PathFacts,
  deps: MountDeps,
): Promise<MountPlan> => {
  const { mount, result } = plan
  try {
    await sendCopy(plan, facts, deps)
    return plan
  } catch (error) {
    deps.context.signal.throwIfAborted()
    const obstacle = `could not be copied (${describeError(error)})`
    if (result.hosts.length > 0) return planAfterFailedCopy(plan, obstacle, facts)
    throw new CommandError('failed', `${mount.path} ${obstacle}`, {
      hint: 'nothing was deployed; repeat the command',
    })
  }
}

/** Each message once, at the first mount that it is about. */
const locateMessages = (
  project: LoadedProject,
  plans: readonly MountPlan[],
  kind: 'problem' | 'warning',
): ConfigProblem[] =>
  plans.flatMap(({ mount, [kind]: message }, index) =>
    message && plans.findIndex((other) => other[kind] === message) === index
      ? { ...locateMount(project, mount), message }
      : [],
  )
