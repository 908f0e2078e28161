import type { ContainerInspect, HostConfig } from '../../drivers/docker/container-types.ts'
import { createWaker } from '../../lib/async.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { backoffMs } from '../../lib/time.ts'
import type { TaskStatus } from '../../spec/task/status.ts'
import type { RuntimeDocker } from '../docker.ts'
import { createImageFetcher, type ImageFetcherOptions } from '../images/image-fetcher.ts'
import { LABEL } from '../labels.ts'
import { type ObservedContainer, toObservedContainer } from '../observed-container.ts'
import { createExecutor } from '../reconciler/executor.ts'
import { readFinalStates, saveFinalStates } from '../reconciler/final-states-file.ts'
import { readLastLines } from '../reconciler/last-lines.ts'
import { recordManualAction } from '../reconciler/manual-actions.ts'
import { forgetOthers, getHistory, match, newMemory } from '../reconciler/memory.ts'
import { plan, type TaskDecision } from '../reconciler/plan.ts'
import { finalStatesToPersist } from '../reconciler/restart-policy.ts'
import { createEarlyChecks } from '../reconciler/startup-probes.ts'
import { type LoggedStatus, logStatusChange } from '../reconciler/status-log.ts'
import type { TrackedTask } from '../reconciler/task.ts'
import { recordProbeSuccess } from '../reconciler/task-history.ts'
import { toTaskStatus } from '../reconciler/task-status.ts'
import { watchContainers } from '../reconciler/watch-containers.ts'
import type { HostAssignments } from './assignments.ts'
import { assignmentsNeedingImages, createEngineCache, inspectReplicas } from './observe-engine.ts'
import type { ObservedReplica, ObservedReplicas } from './observed-replicas.ts'
import { createPortChecks } from './port-checks.ts'
import { containerAddress, isReady, placesToCheck } from './readiness.ts'
import { HOST_VOLUME_SCOPE, replicaContainer, replicaName } from './replica-container.ts'
import { childOfReplica } from './replica-tasks.ts'
import { type DrainingContainers, parseReplicaId, planRollout, type Replica } from './rollout.ts'
import { troubleOf } from './trouble.ts'

export type SuperviseReplicasOptions = {
  docker: RuntimeDocker & ImageFetcherOptions['docker']
  others: ImageFetcherOptions['others']
  /** The host's node. */
  own: ContainerInspect
  /** Before this, in Unix ms, containers ended because the engine did. */
  engineDownUntil: number
  /** What is to run here, given the containers and the data that are here. */
  projects(containers: readonly ObservedContainer[], data: readonly string[]): HostAssignments
  /** Where replicas ask for names. */
  dns: string
  /** The address of the host on the network of the replicas. */
  gateway: string
  logConfig(): HostConfig['LogConfig']
  drainMs: number
  /** The addresses to which the forwarder has connections, or has just made some. */
  usedAddresses(): Promise<ReadonlySet<string>>
  endsFile: string
  answers(place: string, ms: number, signal: AbortSignal): Promise<boolean>
  onObserved(sight: ObservedReplicas): void
  log: Logger
  signal: AbortSignal
}

/** The engine's events say all that matters; this is for those that were lost. */
const RELIST_MS = 60_000
const DOCKER_RETRY = { firstMs: 500, maxMs: 10_000 }

/** Keeps the replicas of this host as its projects want them. Leaves them as they are when the signal aborts. */
export const superviseReplicas = (options: SuperviseReplicasOptions) => {
  const { docker, own, log, signal, endsFile } = options
  const now = (): number => performance.timeOrigin + performance.now()
  const wake = createWaker()
  const memory = newMemory()
  const logged = new Map<string, LoggedStatus>()
  let draining: DrainingContainers = new Map()
  let readyBefore = ''

  const specOf = new Map<string, Replica>()
  const tasks = createExecutor({
    docker,
    memory,
    log,
    now,
    signal,
    onDone: wake.now,
    filesOf: async (id) =>
      (specOf.get(id)?.spec.files ?? []).map(({ path, content, ...file }) => ({
        ...file,
        name: path.replace(/^\/+/, ''),
        content: Buffer.from(content, 'base64'),
      })),
  })
  const onChecked = ({
    child,
    id,
    startedAt,
  }: Pick<ObservedContainer, 'child' | 'id' | 'startedAt'>): void => {
    memory.histories.set(child, recordProbeSuccess(getHistory(memory, child), { id, startedAt }))
    wake.now()
  }
  const early = createEarlyChecks({
    docker,
    signal,
    onSuccess: (_, run) => onChecked(run),
  })
  const ports = createPortChecks({ answers: options.answers, onReady: onChecked, signal })

  const looks = createEngineCache(docker)
  const fetcher = createImageFetcher({ ...options, onChange: wake.now })

  const statusOf = (replica: Replica, child: TrackedTask, decision: TaskDecision): TaskStatus => {
    const before = logged.get(replica.id)
    const found = toTaskStatus(child, decision, {
      now: now(),
      nodeContainer: '',
      stoppedByHand: decision.state === 'stopped',
      warnings: tasks.warnings(replica.id),
      lastLines: memory.lines.get(replica.id)?.lines,
      ...(before && { before: before.status }),
    })
    const name = replicaName(replica)
    const status = { ...found, name, container: decision.container?.name ?? name }
    const { failures, heldMs, image } = child.history
    const after = { status, failures: failures + image.failures, heldMs }
    logged.set(replica.id, after)
    if (before) logStatusChange(log, before, after)
    return status
  }

  /** A container that began beside the one before it gets the name of that when it is free. */
  const giveNames = async (
    replicas: readonly Replica[],
    containers: readonly ObservedContainer[],
  ) => {
    const taken = new Set(containers.map(({ name }) => name))
    for (const replica of replicas) {
      const name = replicaName(replica)
      const container = containers.find(({ child }) => child === replica.id)
      if (replica.as !== 'wanted' || !container || container.name === name || taken.has(name))
        continue
      if (memory.busy.has(replica.id)) continue
      await docker.renameContainer(container.id, name).catch((error: unknown) => {
        log.debug({ error: describeError(error) }, `could not give ${name} its name`)
      })
      taken.add(name)
    }
  }

  const round = async (): Promise<number> => {
    const ended = tasks.ended()
    const inspects = await inspectReplicas(docker)
    const all = inspects.map(toObservedContainer)
    const projects = options.projects(all, await looks.data(all.map(({ id }) => id)))
    const images = await looks.images(projects)
    const used = draining.size > 0 ? await options.usedAddresses() : undefined
    signal.throwIfAborted()
    // A step that ended meanwhile is not in what was seen: it would be planned a second time.
    if (tasks.ended() !== ended) return now()
    const containers = all.filter(({ child }) =>
      Object.hasOwn(projects, parseReplicaId(child).project),
    )
    const specs = assignmentsNeedingImages(projects).map(({ spec }) => spec)
    const fetching = fetcher.want(specs.filter(({ version }) => !images.has(version)))
    const waitsFor = (id: string): string[] => {
      const replica = specOf.get(id)
      // What ran before an update is started again whatever its successor waits for.
      if (replica?.as !== 'wanted') return []
      const { project, service, number, spec } = replica
      const image = fetching.get(spec.image_id)
      return [
        ...(image ? [image.doing] : []),
        ...(projects[project]?.services[service]?.waits?.[number] ?? []),
      ]
    }
    const isWell = (one: ObservedContainer): boolean => isReady(one, memory, now())
    const rolled = planRollout(projects, {
      containers,
      draining,
      drainMs: options.drainMs,
      now: now(),
      isReady: isWell,
      isUsed: ({ id }) =>
        inspects.some(
          (one) => one.Id === id && used?.has(containerAddress(one, options.gateway) ?? ''),
        ),
    })
    draining = rolled.draining
    const ids = new Set([...rolled.replicas.map(({ id }) => id), ...containers.map((c) => c.child)])
    forgetOthers(memory, ids)
    for (const id of logged.keys()) if (!ids.has(id)) logged.delete(id)
    for (const { id, as, spec } of rolled.replicas) {
      const before = specOf.get(id)
      const isNext = before && (before.as !== 'wanted' || before.spec.version !== spec.version)
      // What the version before it has failed with says nothing about this one.
      if (as === 'wanted' && spec.in_place && isNext) memory.histories.delete(id)
    }
    specOf.clear()
    for (const one of rolled.replicas) specOf.set(one.id, one)
    const taken = new Set(containers.map(({ name }) => name))
    const surroundings = { dns: options.dns, logConfig: options.logConfig(), taken, images }
    const world = match({
      containers,
      memory,
      now: now(),
      images: new Map(),
      hasRole: () => true,
      children: rolled.replicas.map((one) => childOfReplica(one, images)),
      nodeStartedAt: options.engineDownUntil,
      apart: { waitsFor },
      wantedOf: ({ name }) => {
        const replica = specOf.get(name)
        return replica?.as === 'wanted' ? { wanted: replicaContainer(replica, surroundings) } : {}
      },
    })
    await readLastLines(docker, world.children, memory.lines)
    const { decisions, steps, wakeAt } = plan(world)
    early.want(world.children, decisions)
    const inspectOf = new Map(inspects.map((one) => [one.Id, one]))
    ports.want(placesToCheck(rolled.replicas, { containers, memory, inspectOf, ...options }))
    const ends = finalStatesToPersist(memory.ends, world.children, decisions, {
      keepsStopped: true,
    })
    const isEnd = ends !== memory.ends
    if (isEnd) {
      memory.ends = ends
      await saveFinalStates(endsFile, ends)
    }
    const ready = containers.filter(isWell).map(({ id }) => id)
    // First: what goes must get no connections any more.
    options.onObserved({
      rollout: rolled,
      fetching: [...fetching.values()].map(({ doing }) => doing),
      replicas: new Map(
        world.children.flatMap((child): [string, ObservedReplica][] => {
          const id = child.settings.name
          const [replica, decision] = [specOf.get(id), decisions.get(id)]
          if (!replica || !decision) return []
          const image = fetching.get(replica.spec.image_id)
          const trouble = image?.isStuck
            ? `could not get ${image.doing}`
            : troubleOf(child, decision)
          const container = inspectOf.get(decision.container?.id ?? '')
          return [
            [
              id,
              {
                status: statusOf(replica, child, decision),
                hasRun: child.history.started && decision.container?.status !== 'created',
                isReady: container !== undefined && ready.includes(container.Id),
                ...(trouble !== undefined && { trouble }),
                ...(container && { container }),
              },
            ],
          ]
        }),
      ),
    })
    for (const step of steps) tasks.begin(step, { ...own, Name: HOST_VOLUME_SCOPE })
    await giveNames(rolled.replicas, containers)
    // Who is ready decides who is next.
    const readyNow = ready.join()
    const isNews = isEnd || readyNow !== readyBefore
    readyBefore = readyNow
    return isNews ? now() : Math.min(wakeAt, rolled.wakeAt)
  }

  const run = async (): Promise<void> => {
    memory.ends = await readFinalStates(endsFile)
    for (let failures = 0; !signal.aborted; ) {
      let waitMs = RELIST_MS
      try {
        waitMs = Math.min(waitMs, Math.max(0, (await round()) - now()))
        failures = 0
      } catch (error) {
        if (signal.aborted) return
        const text = describeError(error)
        if (failures === 0)
          log.warn({ error: text }, 'could not look after the services, trying again')
        waitMs = backoffMs(failures++, DOCKER_RETRY)
      }
      await wake.next(waitMs, signal)
    }
  }

  const watching = (): Promise<void> =>
    watchContainers(docker, {
      label: LABEL.replica,
      since: now() / 1000,
      onOpen: wake.now,
      onEvent: (event) => {
        recordManualAction(memory.hands, event, tasks.isOurs)
        wake.now()
      },
      log,
      signal,
    })

  return {
    wake: wake.now,
    /** A volume was made or removed. */
    onVolumeChange: (): void => {
      looks.forgetData()
      wake.now()
    },
    run: async (): Promise<void> => {
      await Promise.all([run(), watching()])
      await tasks.settled()
    },
  }
}
