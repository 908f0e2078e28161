import { GIVEN_FILE } from '../children/stop-in-time.ts'
import { type Supervisor, superviseChildren } from '../children/supervise.ts'
import { isTask } from '../children/swarm-task.ts'
import type { ChildrenView } from '../children/view.ts'
import type { Settings } from '../config/types.ts'
import type { PortMap } from '../docker/container-types.ts'
import { describeError } from '../lib/errors.ts'
import { readIfThere, writeAtomic } from '../lib/files.ts'
import type { Logger } from '../lib/log.ts'
import { leads, type ShownCatalog } from '../surfaces/surface.ts'
import type { Boot } from './boot.ts'
import { createNodeFiles } from './node-files.ts'
import type { NodeTemplates } from './node-templates.ts'
import { NO_SOCKET, type OwnEngine } from './own-node.ts'
import { ENDS_FILE, TASK_FILE } from './paths.ts'

/** Docker's own time between SIGTERM and SIGKILL, in seconds. */
const DOCKER_STOP_S = 10
/** The part of it that the end of all else takes. */
const LEAVE_MS = 3_500

export type SupervisionOptions = {
  engine: OwnEngine | undefined
  settings: Settings
  privatePaths: readonly string[]
  boot: Boot
  /** What children find by name. */
  names: ShownCatalog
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
  onChange(view: SeenChildren): void
}

/** What the rest of the node learns about its children. */
export type SeenChildren = Pick<
  ChildrenView,
  'children' | 'processes' | 'looked' | 'up' | 'ports' | 'out' | 'forwarded' | 'trouble'
>

export type Supervision = {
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
export const supervise = async (options: SupervisionOptions): Promise<Supervision> => {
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
  const nodeFiles = createNodeFiles(log)
  const supervisor: Supervisor = superviseChildren({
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
      has: (role) => leads(names.snapshot(), role),
      changes: (until) => names.changes(until),
    },
    endsFile: ENDS_FILE,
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
  const given = writeAtomic(GIVEN_FILE, `${ownMs}\n`)
  const task = isTask(engine.inspect.Config.Labels) && writeAtomic(TASK_FILE, '')
  await Promise.all([given, task]).catch((error: unknown) => {
    log.warn({ error: describeError(error) }, 'could not save how long the node has to stop')
  })
  return {
    givenMs: async () => Number(await readIfThere(GIVEN_FILE).catch(() => undefined)) || ownMs,
    wake: supervisor.wake,
    stop: ({ givenMs, spentMs }) => {
      const deadlineMs = Math.max(1_000, givenMs - LEAVE_MS) - spentMs
      return supervisor.stopAll({ deadlineMs: Math.max(500, deadlineMs) })
    },
    done: supervisor.done,
  }
}
