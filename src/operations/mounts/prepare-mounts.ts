// What `up` does about bind mounts: it looks at the paths on this machine and on the hosts, decides
// what each replica mounts, and sends what the hosts lack. docs/reference/mounts-and-secrets.md has the rules.

import { toHostEngines } from '../../connect/engine/cluster-engines.ts'
import { resolveEngineAddress } from '../../connect/engine/connect.ts'
import { CommandError } from '../../lib/command-error.ts'
import { describeError } from '../../lib/errors.ts'
import { printable } from '../../lib/terminal/printable.ts'
import { warn } from '../../lib/terminal/screen.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import { isProjectFile, listProjectMounts, locateMount } from '../../spec/compose/project-paths.ts'
import { PROJECT_FILES_CAPABILITY, selectsHosts } from '../../spec/service/capabilities.ts'
import { listBindMounts } from '../../spec/service/mounted-paths.ts'
import { ConfigError, type ConfigProblem, formatProblem } from '../../spec/yaml/config-error.ts'
import { checkProjectSupport } from '../hosts/check-capabilities.ts'
import type { Specs } from '../up/adjust-specs.ts'
import { applyFolderStep, sendCopy } from './deliver-paths.ts'
import { type DataFolder, groupDataFolders, locateFolder } from './locate-folder.ts'
import { type MountDeps, observePaths } from './observe-paths.ts'
import type { MountPlan, PathFacts, PlacedMount } from './path-facts.ts'
import { placeFolder } from './place-folder.ts'
import { type FolderPlan, listFounders, planDataFolder } from './plan-data-folder.ts'
import { isOwnToEachHost, planHostPath, toUncheckedPath } from './plan-host-path.ts'
import { planAfterFailedCopy, planProjectFile } from './plan-project-file.ts'

type Means = Omit<MountDeps, 'engines' | 'isLocalEngine'> & { isDryRun: boolean }

/** `specs` are those of the services to deploy, with the paths of this machine. */
export const prepareMounts = async (
  project: LoadedProject,
  specs: Specs,
  means: Means,
): Promise<MountPlan[]> => {
  const { host, cluster, context, progress } = means
  const mounts = listPlacedMounts(project, specs)
  const isLocalEngine = (await resolveEngineAddress(context)).type === 'unix'
  const isOnlyMachine = isLocalEngine && cluster.hosts.length === 1
  const needsCheck = (mount: PlacedMount): boolean =>
    mount.path !== undefined || !(isOwnToEachHost(mount) || (isOnlyMachine && !mount.selectsHosts))
  // A dry run starts no node, and so may have no host.
  if (cluster.hosts.length === 0 || !mounts.some(needsCheck))
    return mounts.map((mount) => ({ mount, result: toUncheckedPath(mount) }))

  if (progress.rewrites) progress.update('checking the mounted paths')
  const deps = { ...means, isLocalEngine, engines: toHostEngines(host, cluster) }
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
  if (!means.isDryRun) {
    for (const [index, plan] of plans.entries()) plans[index] = await deliverCopy(plan, facts, deps)
    for (const step of data.flatMap(({ steps }) => steps)) await applyFolderStep(step, facts, deps)
  }
  progress.done()
  for (const warning of locateMessages(project, plans, 'warning'))
    warn(context.err, printable(formatProblem(warning)))
  return plans
}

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
