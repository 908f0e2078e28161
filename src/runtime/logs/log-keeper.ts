// Saves the logs of the containers that a host removes, and serves them together with those of
// failed containers that still exist.
import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { parseReplicaId, replicaKey } from '../../lib/replica-key.ts'
import type {
  PreviousLog,
  PreviousLogQuery,
  PreviousLogSource,
} from '../../spec/task/previous-log.ts'
import type { RuntimeDocker } from '../docker.ts'
import { hookName } from '../hooks/hook-error.ts'
import { LABEL } from '../labels.ts'
import { parseEngineTime } from '../observed-container.ts'
import type { ObservedReplicas } from '../replicas/observed-replicas.ts'
import { PORT_PUBLISHER } from '../replicas/rollout.ts'
import { describeContainerEnding, isLeavingOrFailing } from './container-ending.ts'
import { createLogStore } from './log-store.ts'
import { readLogTail, selectLines } from './log-tail.ts'

export type ContainerRelease = Pick<PreviousLog, 'version' | 'release' | 'release_id'>

export type LogKeeperOptions = {
  docker: Pick<RuntimeDocker, 'listContainers' | 'inspectContainer' | 'logs'>
  folder: string
  releaseOf(replicaKey: string, specHash: string, createdAt: number): ContainerRelease
  observed(): Pick<ObservedReplicas, 'rollout' | 'replicas'> | undefined
}

export type LogKeeper = PreviousLogSource & {
  /** From `onOpened` on the engine has the log's files open, so the container may be removed. */
  save(container: ContainerInspect, onOpened: () => void): Promise<void>
}

export const createLogKeeper = (options: LogKeeperOptions): LogKeeper => {
  const { docker } = options
  const store = createLogStore(options.folder)
  const saving = new Set<Promise<void>>()

  const save: LogKeeper['save'] = async (container, onOpened) => {
    const log = await describeContainer(container, options)
    if (!log) return
    const tail = await readLogTail(docker, log.id, onOpened)
    onOpened()
    await store.save({ ...log, ...tail, removed: true })
  }

  /** Undefined if the container is gone, or does its work. */
  const readExisting = async (id: string, withLines: boolean): Promise<PreviousLog | undefined> => {
    const container = await inspectIfExists(docker, id)
    const log = container && (await describeContainer(container, options))
    if (!log) return undefined
    const observed = options.observed()
    const replicaId = container.Config.Labels[LABEL.replica] ?? ''
    if (!log.failed && !(observed && isLeavingOrFailing(replicaId, observed))) return undefined
    return withLines ? { ...log, ...(await readLogTail(docker, id)) } : log
  }

  /** The engine comes first: a container that goes meanwhile is then among the saved ones. */
  async function* readAll(query: PreviousLogQuery): AsyncGenerator<PreviousLog> {
    const withLines = query.tail !== 0
    const served = new Set<string>()
    const containers = await docker.listContainers({ all: true, labels: [LABEL.replica] })
    for (const { Id: id, Labels } of containers) {
      if (!isQueried({ id, ...parseReplicaId(Labels[LABEL.replica] ?? '') }, query)) continue
      const log = await readExisting(id, withLines)
      if ((!log || log.problem) && (await isGone(id))) continue
      served.add(id)
      if (log) yield log
    }
    await Promise.allSettled(saving)
    for (const file of await store.list()) {
      const log =
        isQueried(file, query) && !served.has(file.id) && (await store.read(file, withLines))
      if (log) yield log
    }
  }

  const isGone = async (id: string): Promise<boolean> =>
    [undefined, 'removing', 'dead'].includes((await inspectIfExists(docker, id))?.State.Status)

  return {
    save(container, onOpened) {
      const work = save(container, onOpened).finally(() => saving.delete(work))
      saving.add(work)
      return work
    },
    async *read(query) {
      for await (const log of readAll(query))
        if (existedInPeriod(log, query)) yield selectLines(log, query)
    },
    async delete(project, services) {
      await Promise.allSettled(saving)
      await store.delete(
        (file) => file.project === project && (services?.includes(file.service) ?? true),
      )
    },
  }
}

const isQueried = (
  log: Pick<PreviousLog, 'id' | 'project' | 'service'>,
  query: PreviousLogQuery,
): boolean =>
  (['id', 'project', 'service'] as const).every((key) => log[key] === (query[key] ?? log[key]))

const existedInPeriod = (
  { created, ended = '' }: PreviousLog,
  { since = 0, until = Infinity }: PreviousLogQuery,
): boolean => !(Date.parse(ended) < since * 1000 || Date.parse(created) > until * 1000)

/** Without its lines. Undefined for a container that never ran, and for a hook that has succeeded. */
const describeContainer = async (
  container: ContainerInspect,
  { docker, releaseOf }: LogKeeperOptions,
): Promise<PreviousLog | undefined> => {
  const { Id, Name, Created, Config, State } = container
  const { [LABEL.initOf]: owner, [LABEL.hookIndex]: hookIndex } = Config.Labels
  if (parseEngineTime(State.StartedAt) === 0 || (owner && State.ExitCode === 0)) return undefined
  const replica = owner ? await inspectIfExists(docker, owner) : container
  const { [LABEL.replica]: replicaId = '', [LABEL.spec]: specHash = '' } =
    replica?.Config.Labels ?? {}
  const slot = parseReplicaId(replicaId)
  if (!Number.isInteger(slot.number) || slot.service === PORT_PUBLISHER) return undefined
  return {
    id: Id,
    container: Name.replace(/^\//, ''),
    ...slot,
    ...(owner && { hook: hookName('pre_start', Number(hookIndex)) }),
    ...releaseOf(replicaKey(slot), specHash, parseEngineTime(Created)),
    created: Created,
    ...describeContainerEnding(container),
    removed: false,
    lines: [],
  }
}
