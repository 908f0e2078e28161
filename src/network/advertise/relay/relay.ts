import type { Docker } from '../../../drivers/docker/client.ts'
import type { PortMap } from '../../../drivers/docker/container-types.ts'
import { parsePortConflict } from '../../../drivers/docker/diagnose.ts'
import { isDockerError } from '../../../drivers/docker/errors.ts'
import { inspectIfExists } from '../../../drivers/docker/inspect.ts'
import { NetworkError } from '../../errors.ts'
import { readFirstLogLine } from '../../helper-container.ts'
import { boundPorts } from '../published-ports.ts'
import {
  matchesRelaySpec,
  RELAY_OF,
  type RelaySpec,
  relayContainerConfig,
  relayName,
} from './relay-container.ts'
import { assignHostPorts } from './relay-ports.ts'

export type RelayDocker = Pick<
  Docker,
  | 'createContainer'
  | 'startContainer'
  | 'inspectContainer'
  | 'removeContainer'
  | 'listContainers'
  | 'logs'
>

/** A relay that runs, and what it publishes. */
export type Relay = { id: string; published: PortMap }

/** Ports that are tried when others take them at the same moment, or when the host has them. */
const MOST_TRIES = 20
const READY_MS = 10_000

/**
 * Starts a relay on free ports of the host, in the place of one that is there; resolves when it
 * forwards. Throws ReachError `relay`, or what the engine said.
 */
export const startRelay = async (
  docker: RelayDocker,
  spec: RelaySpec,
  signal: AbortSignal,
): Promise<Relay> => {
  await removeRelays(docker, spec.node.id)
  const taken = await takenPorts(docker)
  for (let tries = 0; ; tries++) {
    signal.throwIfAborted()
    const ports = assignHostPorts(spec.ports, taken)
    const id = await createRelay(docker, { ...spec, ports })
    try {
      await docker.startContainer(id)
      await untilReady(docker, id, signal)
      const { NetworkSettings } = await docker.inspectContainer(id)
      return { id, published: boundPorts(NetworkSettings.Ports) }
    } catch (error) {
      await removeContainer(docker, id)
      const found = parsePortConflict(error)
      // An engine that does not say which port it is may mean any of those that can be others.
      const free = ports.flatMap(({ fixed, host }) => (fixed || host === undefined ? [] : [host]))
      const others = free.filter((host) => found?.port === undefined || host === found.port)
      if (!found || others.length === 0 || tries >= MOST_TRIES) throw error
      for (const host of others) taken.add(host)
    }
  }
}

/** The node's relay when it runs as `spec` wants it, else a new one. */
export const ensureRelay = async (
  docker: RelayDocker,
  spec: RelaySpec,
  signal: AbortSignal,
): Promise<Relay> => (await findRelay(docker, spec)) ?? startRelay(docker, spec, signal)

/** The node's relay as `spec` wants it, when it runs. */
export const findRelay = async (
  docker: RelayDocker,
  spec: RelaySpec,
): Promise<Relay | undefined> => {
  const [found] = await relaysOf(docker, spec.node.id)
  if (found?.State !== 'running' || !matchesRelaySpec(found.Labels, spec)) return undefined
  const inspect = await inspectIfExists(docker, found.Id)
  return inspect?.State.Running
    ? { id: inspect.Id, published: boundPorts(inspect.NetworkSettings.Ports) }
    : undefined
}

/** Removes all relays of the node, whatever they do. */
export const removeRelays = async (
  docker: Pick<RelayDocker, 'listContainers' | 'removeContainer'>,
  nodeId: string,
): Promise<void> => {
  for (const { Id } of await relaysOf(docker, nodeId)) await removeContainer(docker, Id)
}

const relaysOf = (docker: Pick<RelayDocker, 'listContainers'>, nodeId: string) =>
  docker.listContainers({ all: true, labels: [`${RELAY_OF}=${nodeId}`] })

const createRelay = async (docker: RelayDocker, spec: RelaySpec): Promise<string> => {
  const name = relayName(spec)
  try {
    return (await docker.createContainer(name, relayContainerConfig(spec))).Id
  } catch (error) {
    if (!isDockerError(error, 'conflict')) throw error
    const holder = await inspectIfExists(docker, name)
    // Of a container of this name that is gone; or the engine is still removing our last one.
    const isRelay = holder?.Config.Labels[RELAY_OF] !== undefined
    if (holder && isRelay) await removeContainer(docker, holder.Id)
    if (holder && !isRelay) {
      const why = `another container has the name ${name}; rename or remove it`
      throw new NetworkError('relay', `start the relay: ${why}`, { cause: error })
    }
    throw new NetworkError('relay', `start the relay: the name ${name} was still in use`, {
      cause: error,
      retryable: true,
    })
  }
}

/** One that the engine is removing by itself is as good as gone. */
const removeContainer = async (
  docker: Pick<RelayDocker, 'removeContainer'>,
  id: string,
): Promise<void> => {
  try {
    await docker.removeContainer(id, { force: true, volumes: true })
  } catch (error) {
    if (!isDockerError(error, 'not-found') && !isDockerError(error, 'conflict')) throw error
  }
}

/** Ports of the host that containers hold. */
const takenPorts = async (docker: Pick<RelayDocker, 'listContainers'>): Promise<Set<number>> => {
  const running = await docker.listContainers()
  return new Set(
    running.flatMap(({ Ports }) => Ports.flatMap(({ PublicPort }) => PublicPort ?? [])),
  )
}

const untilReady = async (docker: RelayDocker, id: string, signal: AbortSignal): Promise<void> => {
  const line = await readFirstLogLine(
    docker,
    id,
    AbortSignal.any([signal, AbortSignal.timeout(READY_MS)]),
  )
  if (line === 'ready') return
  // A busy engine may be slow; rules that the kernel does not take stay so.
  const retryable = line === undefined
  throw new NetworkError('relay', `start the relay: ${line ?? 'it printed nothing'}`, { retryable })
}
