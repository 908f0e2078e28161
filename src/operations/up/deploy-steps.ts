// The steps from sending the files to checking the URLs, and which of them an `up` has.

import { createHostClient, type HostClient } from '../../connect/api/host-client.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { toHostEngines } from '../../connect/engine/cluster-engines.ts'
import { localRegistryLogins } from '../../connect/engine/connect.ts'
import type { CommandError } from '../../lib/command-error.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import type { GitState } from '../../scheduler/releases/release.ts'
import type { Specs } from '../../spec/service/service-spec.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import type { ServiceView } from '../../views/service-view.ts'
import { trackChanges } from '../changes/track-changes.ts'
import type { OperationContext } from '../context.ts'
import { removeServices, type ServiceDeps } from '../down/remove-services.ts'
import { lendLogins } from '../images/lend-logins.ts'
import { findStopFailure } from '../project/guard-releases.ts'
import {
  readServiceFailure,
  warnOfAbsentHosts,
  warnOfCrashLoops,
  warnOfDependencies,
  warnOfMisplacement,
} from '../project/outcome.ts'
import { describeDeploySource } from '../releases/deploy-source.ts'
import type { CheckedUrl } from '../routes/check-urls.ts'
import { confirmUrls } from '../routes/confirm-urls.ts'
import { applySpecs, describeUnfinishedUp, type StoreRequest } from './apply-specs.ts'
import { describeDeploy, toChange } from './describe-changes.ts'
import type { UpChanges } from './list-changes.ts'
import type { ObservedUp } from './observe.ts'
import { removeExitedOneOffs } from './orphans.ts'
import { disownAnonymousVolumes } from './renew-volumes.ts'
import { parseScale } from './request.ts'
import { sendMounts, toStoredSpecs } from './specs.ts'
import type { Step } from './step.ts'
import {
  adviseAfterRollback,
  adviseOfNewerData,
  adviseOfWaiting,
  describeProtectionChanges,
  summarizeUp,
} from './summary.ts'

export type Deployment = {
  host: HostClient
  specs: Specs
  /** The project's services, until something happens that takes time. */
  current: readonly ServiceView[] | undefined
  /** Prints the events of `--progress json`. */
  recordChanges?(): Promise<void>
  /** The requested services as they ended up, and the error if one of them did not get ready. */
  services: ServiceView[]
  failure?: CommandError | undefined
  urls: readonly CheckedUrl[]
  /** What goes on without the command from here on. */
  afterInterrupt?: string
}

type DeployStep = Step<Deployment>

/** Only the planner has the options. */
type DecidedUp = Omit<ObservedUp, 'options'>

/** Pure. The step `deploy` stores the specs: other commands that use these steps act before or after it. */
export const planDeploy = (
  up: ObservedUp,
  changes: UpChanges,
  git: GitState | undefined,
): DeployStep[] => {
  const { options, specs, cluster } = up
  const { oneOff, isAttached, timeout, waitTimeout } = options
  const [starts, isOwnCommand] = [options.start !== false, oneOff === undefined && !isAttached]
  const request: StoreRequest = {
    fields: {
      ...(options.recreate === false && { recreate: false }),
      ...(isAttached && { rollback: false }),
      ...up.settings,
    },
    counts: new Map((options.scale ?? []).map(parseScale)),
    ...(isAttached && { guarded: Object.keys(specs).filter((name) => specs[name]?.is_job) }),
    leavesStopped: !starts,
    timeoutS: waitTimeout,
  }
  const deploy = storeSpecs(up, changes, request, { git, isSummarized: isOwnCommand })
  return [
    sendFiles(up),
    watchContainers(up, changes),
    // Orphans go first: a renamed service needs the ports and volumes of its old name.
    options.removeOrphans && removeOneOffs(up),
    up.removed.length > 0 && removeOrphans(up, timeout),
    options.renewAnonVolumes && renewVolumes(up, timeout),
    (oneOff === undefined || options.services.length > 0) &&
      (up.compose ? takeOver(up, deploy) : afterFormChanges(up, deploy)),
    !isAttached && requireSuccess(up),
    isOwnCommand && starts && cluster.hosts.length > 1 && awaitFileCopies,
    oneOff === undefined && starts && checkRoutes(up, waitTimeout),
  ].filter((step) => typeof step === 'object')
}

const depsOf = ({ host }: Deployment, context: OperationContext, timeoutS?: number) => ({
  host,
  progress: createProgress(context.err),
  context,
  timeoutS,
})

const sendFiles = ({ project, cluster, mounts, specSources }: DecidedUp): DeployStep => ({
  name: 'files',
  run: async (state, context) => {
    const engines = toHostEngines(state.host, cluster)
    const plans = await sendMounts(project, mounts, { ...depsOf(state, context), engines })
    // A path whose copy fails is mounted without one, with a warning. Nothing else departs from the plan.
    if (plans.some((each) => !mounts.plans.includes(each)))
      state.specs = toStoredSpecs(specSources, plans)
    if (mounts.steps.length > 0 || plans.some(({ copyFrom }) => copyFrom)) state.current = undefined
  },
})

const watchContainers = (
  { project: { name } }: DecidedUp,
  { services }: UpChanges,
): DeployStep => ({
  name: 'watch',
  run: async (state, context) => {
    const configured = services.flatMap((each) => (each.action === 'configure' ? each.name : []))
    const tracked = { name, host: state.host, deployed: Object.keys(state.specs), configured }
    state.recordChanges = await trackChanges(tracked, context)
  },
})

const removeOneOffs = ({ project }: DecidedUp): DeployStep => ({
  name: 'one-offs',
  run: async ({ host }) => {
    await removeExitedOneOffs(project.name, host)
  },
})

const removeOrphans = (
  { project, removed }: DecidedUp,
  timeoutS: number | undefined,
): DeployStep => ({
  name: 'orphans',
  describe: () => removed.map((name) => toChange('remove', 'Service', name, 'remove')),
  run: async (state, context) => {
    const deps = depsOf(state, context, timeoutS)
    await removeServices(project.name, removed, deps).finally(deps.progress.done)
    state.current = undefined
  },
})

const renewVolumes = (
  { project, renewal }: DecidedUp,
  timeoutS: number | undefined,
): DeployStep => ({
  name: 'volumes',
  run: async (state, context) => {
    const deps = depsOf(state, context, timeoutS)
    await disownAnonymousVolumes(project.name, renewal, deps).finally(deps.progress.done)
    state.current = undefined
  },
})

type StoringStep = DeployStep & {
  run(state: Deployment, context: OperationContext, onStored?: () => void): Promise<string[]>
}

/** Stores the specs, and waits for the services. */
const storeSpecs = (
  { project, cluster, removed }: DecidedUp,
  changes: UpChanges,
  request: StoreRequest,
  { git, isSummarized }: { git: GitState | undefined; isSummarized: boolean },
): StoringStep => ({
  name: 'deploy',
  describe: () => describeDeploy(changes),
  run: async (state: Deployment, context: OperationContext, onStored?: () => void) => {
    const { host, specs, current } = state
    const deps = depsOf(state, context)
    await lendLogins(Object.values(specs), localRegistryLogins(context.env), { host, cluster })
    const fields = { ...request.fields, ...describeDeploySource({ git, removed }, context) }
    const confirmStored = (): Promise<void> => {
      if (onStored) onStored()
      else state.afterInterrupt = describeUnfinishedUp(project.name)
      return reportProtection(specs, cluster, deps)
    }
    const stored = { ...request, fields, current, onStored: confirmStored }
    const { services, released, versions } = await applySpecs(project.name, specs, stored, deps)
    await state.recordChanges?.()
    const requested = new Map([
      ...Object.entries(specs).map(([name, { version }]) => [name, version] as const),
      ...versions,
    ])
    const [finished, command] = [{ released, services, specs }, commandPrefix(context)]
    state.services = services.filter(({ name }) => requested.has(name))
    warnOfDependencies(state.services, services, context.err, command)
    warnOfMisplacement(state.services, context.err)
    warnOfCrashLoops(state.services, context.err, command)
    const advice = [
      ...adviseAfterRollback(finished, command),
      ...adviseOfNewerData(finished, command),
      ...adviseOfWaiting(finished),
    ]
    state.failure =
      (await readServiceFailure(deps, services, requested, advice)) ??
      findStopFailure(request.leavesStopped ? [] : state.services, command)
    if (!state.failure && released.some(({ number }) => number > 1))
      warnOfAbsentHosts(cluster.hosts, context.err)
    return isSummarized ? summarizeUp(finished) : []
  },
})

const reportProtection = async (
  specs: Specs,
  { custody }: PlacementView,
  { host, progress, context }: ServiceDeps,
): Promise<void> => {
  const previous = custody?.protections ?? []
  if (previous.length === 0 && !Object.values(specs).some(({ standby }) => standby)) return
  const { protections = [] } = (await host.hosts()).custody ?? {}
  const volumes = Object.values(specs).flatMap(({ placement }) => placement.volumes)
  progress.done()
  for (const line of describeProtectionChanges(volumes, previous, protections))
    context.err.line(line)
}

const FORM_CHANGES = {
  adopt: ['replicate volume', ''],
  release: ['make a plain volume of', ''],
  remount: ['mount volume', ' anew'],
} as const

/** It is part of `deploy`, so that a command which only wants the specs leaves the volumes alone. */
const afterFormChanges = ({ project, replication }: DecidedUp, deploy: DeployStep): DeployStep => {
  const { changes = [] } = replication ?? {}
  if (changes.length === 0) return deploy
  return {
    ...deploy,
    describe: async (state) => [
      ...changes.map(({ type, volume: name, removed }) => {
        const [verb, rest] = FORM_CHANGES[type]
        return {
          verb,
          name,
          rest: removed.length > 0 ? `${rest}, which stops ${removed.join(', ')}` : rest,
        }
      }),
      ...((await deploy.describe?.(state)) ?? []),
    ],
    run: async (state, context) => {
      const { changeForms } = await import('../volumes/replicated/change-form.ts')
      const deps = depsOf(state, context)
      await changeForms(project.name, changes, state.specs, deps).finally(deps.progress.done)
      state.current = undefined
      return deploy.run(state, context)
    },
  }
}

/** If `deploy` fails or is interrupted, this rejects once Docker Compose has the project back. */
const takeOver = ({ project }: DecidedUp, deploy: StoringStep): DeployStep => ({
  ...deploy,
  run: async (state, context) => {
    const { takeOverProject } = await import('../take-over/take-over-project.ts')
    const run = async (signal: AbortSignal, onStored: () => void): Promise<string[]> => {
      const summary = await deploy.run(state, { ...context, signal }, onStored)
      if (state.failure) throw state.failure
      return summary
    }
    return takeOverProject({ ...state, project: project.name }, run, context)
  },
})

const requireSuccess = ({ project }: DecidedUp): DeployStep => ({
  name: 'outcome',
  run: async (state, context) => {
    if (state.failure) throw state.failure
    state.afterInterrupt = `${project.name} is deployed, and the hosts finish the rest by themselves; see: ${commandPrefix(context)} ps`
  },
})

const awaitFileCopies: DeployStep = {
  name: 'copies',
  run: async (state, context) => {
    if (!state.services.some(({ mounts }) => mounts?.some(({ copy }) => copy))) return
    const { awaitCopies } = await import('../mounts/await-copies.ts')
    await awaitCopies(state.services, state, context)
  },
}

const checkRoutes = (up: DecidedUp, timeoutS: number | undefined): DeployStep => ({
  name: 'urls',
  run: async (state, context) => {
    const host = createHostClient(state.host.docker, state.host.id, context.signal)
    state.urls = await confirmUrls({ ...up, specs: state.specs, host }, timeoutS, context)
  },
})
