import type { PortMap } from '../../drivers/docker/container-types.ts'
import { describeError } from '../../lib/errors.ts'
import { readFileIfExists, writeAtomic } from '../../lib/files.ts'
import type { ChildrenView } from '../../runtime/children/children-view.ts'
import { STOP_TIMEOUT_FILE } from '../../runtime/children/stop-node-container.ts'
import {
  type ChildSupervisor,
  superviseChildren,
} from '../../runtime/children/supervise-children.ts'
import { isSwarmTask } from '../../runtime/labels.ts'
import type { ChildDependencies } from '../catalog/child-dependencies.ts'
import type { NodeTemplates } from '../events/templates.ts'
import { NO_SOCKET } from '../node/local-node.ts'
import { createMeFiles } from '../node/me-files.ts'
import { CHILD_EXITS_FILE, CHILD_RESTARTS_FILE, SWARM_TASK_FILE } from '../node/paths.ts'
import type { NodeContext } from '../wiring/node-context.ts'

/** Docker's default time between SIGTERM and SIGKILL. */
const DEFAULT_STOP_TIMEOUT_S = 10
/** The part of the stop timeout that is reserved for the rest of the node's shutdown. */
const SHUTDOWN_RESERVE_MS = 3_500

type ChildSupervisionOptions = Pick<
  NodeContext,
  'engine' | 'settings' | 'boot' | 'log' | 'signal'
> & {
  privatePaths: readonly string[]
  dependencies: ChildDependencies
  /** The rendered templates that a child gets before each start. */
  templateFiles: NodeTemplates['filesOf']
  /** What all children wait for before their first start, if anything. */
  startBlocker(): string | undefined
  /** The children stay stopped while this is true. */
  isDrained(): boolean
  /** The ports that the node's relay publishes. */
  relayed(): PortMap
  onChange(view: ChildrenSummary): void
}

/** What the rest of the node learns about its children. */
export type ChildrenSummary = Pick<
  ChildrenView,
  'children' | 'processes' | 'isObserved' | 'up' | 'ports' | 'out' | 'proxiedPorts' | 'engineError'
>

export type ChildSupervision = {
  /** The time from the stop signal until the node's container is killed, as far as it is known. */
  stopTimeoutMs(): Promise<number>
  /** Reconciles now. */
  wake(): void
  /** Stops the children within `givenMs`, of which `spentMs` have already passed. */
  stop(time: { stopTimeoutMs: number; spentMs: number }): Promise<void>
  /** Rejects only for a bug in Serfnode. */
  done: Promise<void>
}

/** Runs the node's children. Without an engine they cannot run, and are shown as waiting. */
export const startChildSupervision = async (
  options: ChildSupervisionOptions,
): Promise<ChildSupervision> => {
  const { engine, settings, boot, dependencies, log, signal, onChange } = options
  if (!engine) {
    const since = new Date().toISOString()
    onChange({
      isObserved: true,
      up: [],
      ports: {},
      proxiedPorts: [],
      processes: [],
      children: settings.children.map(({ name, image }) => ({
        name,
        image,
        container: '',
        state: 'waiting',
        since,
        restarts: 0,
        last_reason: NO_SOCKET,
        reason_code: 'other',
        warnings: [],
      })),
    })
    const stopTimeoutMs = async () => DEFAULT_STOP_TIMEOUT_S * 1000
    return { stopTimeoutMs, wake: () => {}, stop: async () => {}, done: Promise.resolve() }
  }
  const nodeFiles = createMeFiles(log)
  const supervisor: ChildSupervisor = superviseChildren({
    docker: engine.docker,
    node: {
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
    dependencies,
    finalStatesFile: CHILD_EXITS_FILE,
    restartsFile: CHILD_RESTARTS_FILE,
    advertiseAt:
      settings.service_ip === undefined && boot.ports_at === 'own'
        ? 'container'
        : { host: settings.service_ip ?? boot.serf_ip },
    startBlocker: options.startBlocker,
    extraFiles: options.templateFiles,
    isDrained: options.isDrained,
    relayed: options.relayed,
    nodePorts: [boot.bind_port, boot.peer_bind],
    proxyPort: settings.forwarder_port,
    log,
    signal,
    onChange: (view) => {
      nodeFiles.show(view)
      onChange(view)
    },
  })
  const configuredMs = (engine.inspect.Config.StopTimeout ?? DEFAULT_STOP_TIMEOUT_S) * 1000
  // PID 1 reads this file, and a caller that grants more time overwrites it.
  const timeoutSaved = writeAtomic(STOP_TIMEOUT_FILE, `${configuredMs}\n`)
  const swarmTaskSaved =
    isSwarmTask(engine.inspect.Config.Labels) && writeAtomic(SWARM_TASK_FILE, '')
  await Promise.all([timeoutSaved, swarmTaskSaved]).catch((error: unknown) => {
    log.warn({ error: describeError(error) }, 'could not save the stop timeout of the node')
  })
  return {
    stopTimeoutMs: async () =>
      Number(await readFileIfExists(STOP_TIMEOUT_FILE).catch(() => undefined)) || configuredMs,
    wake: supervisor.wake,
    stop: ({ stopTimeoutMs, spentMs }) => {
      const deadlineMs = Math.max(1_000, stopTimeoutMs - SHUTDOWN_RESERVE_MS) - spentMs
      return supervisor.stopAll({ deadlineMs: Math.max(500, deadlineMs) })
    },
    done: supervisor.done,
  }
}
