import type { PortMap } from '../../drivers/docker/container-types.ts'
import { describeError } from '../../lib/errors.ts'
import { readFileIfExists, writeAtomic } from '../../lib/files.ts'
import type { Logger } from '../../lib/log.ts'
import { type EndpointSource, isRoleResolvable } from '../../network/endpoints/endpoint-view.ts'
import type { ChildrenView } from '../../runtime/children/children-view.ts'
import { STOP_TIMEOUT_FILE } from '../../runtime/children/stop-node-container.ts'
import {
  type ChildSupervisor,
  superviseChildren,
} from '../../runtime/children/supervise-children.ts'
import { isSwarmTask } from '../../runtime/swarm-task.ts'
import type { Settings } from '../../spec/types.ts'
import type { NodeTemplates } from '../events/templates.ts'
import type { BootRecord } from '../node/boot.ts'
import { createLegacyFiles } from '../node/legacy-files.ts'
import { type LocalEngine, NO_SOCKET } from '../node/local-node.ts'
import { CHILD_EXITS_FILE, SWARM_TASK_FILE } from '../node/paths.ts'

/** Docker's own time between SIGTERM and SIGKILL, in seconds. */
const DOCKER_STOP_S = 10
/** The part of it that the end of all else takes. */
const LEAVE_MS = 3_500

export type ChildSupervisionOptions = {
  engine: LocalEngine | undefined
  settings: Settings
  privatePaths: readonly string[]
  boot: BootRecord
  /** What children find by name. */
  names: EndpointSource
  /** Files that a child gets before each start. */
  filesOf: NodeTemplates['filesOf']
  /** What must be there before any child starts, besides what it asks for itself. */
  waitsFor(): string | undefined
  /** The children are stopped as long as this lasts. */
  isDrained(): boolean
  /** What the node's relay publishes. */
  relayed(): PortMap
  log: Logger
  signal: AbortSignal
  onChange(view: ChildrenSummary): void
}

/** What the rest of the node learns about its children. */
export type ChildrenSummary = Pick<
  ChildrenView,
  'children' | 'processes' | 'looked' | 'up' | 'ports' | 'out' | 'forwarded' | 'trouble'
>

export type ChildSupervision = {
  /** From the order to stop until the container is killed, as far as is known. */
  givenMs(): Promise<number>
  /** Looks at the engine now. */
  wake(): void
  /** Stops the children in what is left of the `givenMs`, of which `spentMs` are gone. */
  stop(time: { givenMs: number; spentMs: number }): Promise<void>
  /** Rejects only for a bug in Serfnode. */
  done: Promise<void>
}

/** Runs the node's children. Without an engine none can run: they are shown as waiting. */
export const startChildSupervision = async (
  options: ChildSupervisionOptions,
): Promise<ChildSupervision> => {
  const { engine, settings, boot, names, log, signal, onChange } = options
  if (!engine) {
    const since = new Date().toISOString()
    onChange({
      looked: true,
      up: [],
      ports: {},
      forwarded: [],
      processes: [],
      children: settings.children.map(({ name, image }) => ({
        name,
        image,
        container: '',
        state: 'waiting',
        since,
        restarts: 0,
        last_reason: NO_SOCKET,
        warnings: [],
      })),
    })
    const givenMs = async () => DOCKER_STOP_S * 1000
    return { givenMs, wake: () => {}, stop: async () => {}, done: Promise.resolve() }
  }
  const nodeFiles = createLegacyFiles(log)
  const supervisor: ChildSupervisor = superviseChildren({
    docker: engine.docker,
    own: {
      containerId: engine.inspect.Id,
      containerName: engine.inspect.Name.replace(/^\//, ''),
      node: boot.name,
      cluster: boot.cluster,
      memberId: boot.id,
      identity: {
        SERFNODE_NAME: boot.name,
        SERFNODE_ADDRESS: settings.service_ip ?? boot.serf_ip,
        SERFNODE_ROLE: boot.role,
        SERFNODE_HOST: boot.host ?? '',
      },
      isRenamed: boot.isRenamed ?? false,
      hostPrefix: settings.host_prefix,
      socketPaths: [...new Set([engine.socketPath, ...settings.docker_sockets])],
      privatePaths: options.privatePaths,
      inspect: engine.inspect,
    },
    children: settings.children,
    roles: {
      has: (role) => isRoleResolvable(names.snapshot(), role),
      changes: (until) => names.changes(until),
    },
    endsFile: CHILD_EXITS_FILE,
    advertiseAt:
      settings.service_ip === undefined && boot.ports_at === 'own'
        ? 'container'
        : { host: settings.service_ip ?? boot.serf_ip },
    waitsFor: options.waitsFor,
    filesOf: options.filesOf,
    isDrained: options.isDrained,
    relayed: options.relayed,
    nodePorts: [boot.bind_port, boot.peer_bind],
    forwarderPort: settings.forwarder_port,
    log,
    signal,
    onChange: (view) => {
      nodeFiles.show(view)
      onChange(view)
    },
  })
  const ownMs = (engine.inspect.Config.StopTimeout ?? DOCKER_STOP_S) * 1000
  // PID 1 reads it, and whoever gives more time writes it.
  const given = writeAtomic(STOP_TIMEOUT_FILE, `${ownMs}\n`)
  const task = isSwarmTask(engine.inspect.Config.Labels) && writeAtomic(SWARM_TASK_FILE, '')
  await Promise.all([given, task]).catch((error: unknown) => {
    log.warn({ error: describeError(error) }, 'could not save how long the node has to stop')
  })
  return {
    givenMs: async () =>
      Number(await readFileIfExists(STOP_TIMEOUT_FILE).catch(() => undefined)) || ownMs,
    wake: supervisor.wake,
    stop: ({ givenMs, spentMs }) => {
      const deadlineMs = Math.max(1_000, givenMs - LEAVE_MS) - spentMs
      return supervisor.stopAll({ deadlineMs: Math.max(500, deadlineMs) })
    },
    done: supervisor.done,
  }
}
