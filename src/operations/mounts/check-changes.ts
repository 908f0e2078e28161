// Refuses an `up` that would swap a service's data for a new folder, and warns of any other change.
import { printable } from '../../lib/terminal/printable.ts'
import { warn } from '../../lib/terminal/screen.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import { locateMount } from '../../spec/compose/project-paths.ts'
import { isJob } from '../../spec/service/service-spec.ts'
import { ConfigError, formatProblem } from '../../spec/yaml/config-error.ts'
import type { Specs } from '../up/adjust-specs.ts'
import { isPathChange, type MountChange, swapsFolder } from './compare-mounts.ts'
import { describeChange, describeRefusal } from './describe-changes.ts'
import type { MountDeps } from './mount-deps.ts'
import { scanHost } from './observe-holders.ts'
import { hasProjectFolder } from './observe-paths.ts'
import { unique } from './path-facts.ts'

export type ChangeRules = {
  isTakeOver?: boolean
  allowNewFolders?: boolean | undefined
  /** The mounts are those of a one-off container, which replaces none. */
  isOneOff?: boolean
  /** False: existing containers stay. */
  recreate?: boolean | undefined
}

export type MountChanges = {
  /** They have been printed. */
  warnings: readonly string[]
  /** The services with a container that holds a path which has been replaced. */
  outdated: readonly string[]
}

/** Throws ConfigError. */
export const checkChanges = async (
  project: LoadedProject,
  found: readonly MountChange[],
  { specs, ...rules }: ChangeRules & { specs: Specs },
  deps: MountDeps,
): Promise<MountChanges> => {
  const changes = found.filter(({ service, plan, held }) =>
    // `run --volume` is meant, and the next run of a job has a new container anyway.
    rules.isOneOff ? plan && !held : !(held && isJob(specs[service]!)),
  )
  await refuseSwaps(project, changes, rules, deps)
  if (rules.recreate === false) return { warnings: [], outdated: [] }
  const warnings = locate(project, changes, describeChange).map(formatProblem)
  if (warnings.length > 0) deps.progress.done()
  for (const warning of warnings) warn(deps.context.err, printable(warning))
  return { warnings, outdated: changes.flatMap(({ service, held }) => (held ? service : [])) }
}

const refuseSwaps = async (
  project: LoadedProject,
  changes: readonly MountChange[],
  { isTakeOver = false, allowNewFolders }: ChangeRules,
  deps: MountDeps,
): Promise<void> => {
  const ofPaths = changes.filter(isPathChange)
  // A dry run without a node cannot look at the host.
  if (ofPaths.length === 0 || allowNewFolders || deps.cluster.hosts.length === 0) return
  if (!isTakeOver && (await hasProjectFolder(project, deps))) return
  const scanned = deps.engines.map(async (engine) => {
    const own = ofPaths.filter(({ hostId }) => hostId === engine.hostId)
    const paths = own.flatMap(({ from, to }) => [from.name, to.name])
    return [engine.hostId, (await scanHost(engine, paths, deps))?.scans] as const
  })
  const scans = new Map(await Promise.all(scanned))
  const swaps = ofPaths.filter((change) =>
    swapsFolder(change, (path) => scans.get(change.hostId)?.get(path), isTakeOver),
  )
  if (swaps.length > 0) throw new ConfigError(locate(project, swaps, describeRefusal))
}

/** The replicas of a service have the same changes, of which one is kept. */
const locate = (
  project: LoadedProject,
  changes: readonly MountChange[],
  describe: (change: MountChange) => string,
) =>
  unique(changes.map(describe)).map((message) => ({
    ...locateMount(project, changes.find((change) => describe(change) === message)!),
    message,
  }))
