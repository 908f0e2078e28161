/*
 * Docker cannot publish a port of a running container. A relay is a small container that publishes
 * the ports which a node lacks, and forwards them to the node in the kernel.
 */

import type { Docker } from '../../../drivers/docker/client.ts'
import type { PortMap } from '../../../drivers/docker/container-types.ts'
import { parsePortConflict } from '../../../drivers/docker/diagnose.ts'
import {
  type HelperDocker,
  readFirstLogLine,
  removeHelper,
  startHelper,
} from '../../../drivers/docker/helpers/lifecycle.ts'
import { inspectIfExists } from '../../../drivers/docker/inspect.ts'
import { deadlineSignal } from '../../../lib/time.ts'
import { NetworkError } from '../../errors.ts'
import { isPortForwarder } from '../../tunnel/port-forwarder.ts'
import { boundPorts } from '../published-ports.ts'
import {
  matchesRelaySpec,
  ownerLabel,
  type RelayPurpose,
  type RelaySpec,
  relayContainerConfig,
  relayName,
} from './relay-container.ts'
import { assignHostPorts } from './relay-ports.ts'

export type RelayDocker = HelperDocker & Pick<Docker, 'inspectContainer' | 'listContainers'>

type Relay = { id: string; published: PortMap }

/** A port may turn out to be taken, by a concurrent start or by a process of the host. */
const MAX_ATTEMPTS = 20
const READY_TIMEOUT_MS = 10_000

/**
 * Starts a relay on free host ports, replacing any existing one, and resolves when it forwards.
 * Throws NetworkError `relay`, or the engine's error.
 */
export const startRelay = async (
  docker: RelayDocker,
  spec: RelaySpec,
  signal: AbortSignal,
): Promise<Relay> => {
  await removeRelays(docker, spec.node.id, spec.purpose)
  const taken = await takenPorts(docker)
  for (let attempt = 0; ; attempt++) {
    signal.throwIfAborted()
    const ports = assignHostPorts(spec.ports, taken)
    try {
      const id = await startHelper(docker, {
        name: relayName(spec),
        config: relayContainerConfig({ ...spec, ports }),
        removesVolumes: true,
        onConflict: (cause) => freeName(docker, spec, cause),
        untilReady: (id) => untilReady(docker, id, signal),
      })
      const { NetworkSettings } = await docker.inspectContainer(id)
      return { id, published: boundPorts(NetworkSettings.Ports) }
    } catch (error) {
      const conflict = parsePortConflict(error)
      // If the engine does not name the conflicting port, avoid every port that can be changed.
      const changeable = ports.flatMap(({ fixed, host }) =>
        fixed || host === undefined ? [] : [host],
      )
      const suspects = changeable.filter(
        (host) => conflict?.port === undefined || host === conflict.port,
      )
      if (!conflict || suspects.length === 0 || attempt >= MAX_ATTEMPTS) throw error
      for (const host of suspects) taken.add(host)
    }
  }
}

/** Returns the node's running relay if it matches `spec`, or else starts a new one. */
export const ensureRelay = async (
  docker: RelayDocker,
  spec: RelaySpec,
  signal: AbortSignal,
): Promise<Relay> => (await findRelay(docker, spec)) ?? startRelay(docker, spec, signal)

/** The node's relay, if it is running and matches `spec`. */
export const findRelay = async (
  docker: RelayDocker,
  spec: RelaySpec,
): Promise<Relay | undefined> => {
  const [relay] = await listRelays(docker, spec.node.id, spec.purpose)
  if (relay?.State !== 'running' || !matchesRelaySpec(relay.Labels, spec)) return undefined
  const inspect = await inspectIfExists(docker, relay.Id)
  return inspect?.State.Running
    ? { id: inspect.Id, published: boundPorts(inspect.NetworkSettings.Ports) }
    : undefined
}

export const removeRelays = async (
  docker: Pick<RelayDocker, 'listContainers' | 'removeContainer'>,
  nodeId: string,
  purpose?: RelayPurpose,
): Promise<void> => {
  for (const { Id } of await listRelays(docker, nodeId, purpose))
    await removeHelper(docker, Id, { removesVolumes: true })
}

const listRelays = (
  docker: Pick<RelayDocker, 'listContainers'>,
  nodeId: string,
  purpose: RelayPurpose,
) => docker.listContainers({ all: true, labels: [`${ownerLabel(purpose)}=${nodeId}`] })

/** Always throws. The error is retryable unless the name belongs to a user's container. */
const freeName = async (docker: RelayDocker, spec: RelaySpec, cause: unknown): Promise<never> => {
  const name = relayName(spec)
  const other = await inspectIfExists(docker, name)
  if (other && other.Config.Labels[ownerLabel(spec.purpose)] === undefined) {
    const reason = `another container has the name ${name}; rename or remove it`
    throw new NetworkError('relay', `start the relay: ${reason}`, { cause })
  }
  // It is the relay of a removed node, or our last one, which is being removed.
  if (other) await removeHelper(docker, other.Id, { removesVolumes: true })
  const message = `start the relay: the name ${name} was still in use`
  throw new NetworkError('relay', message, { cause, retryable: true })
}

/**
 * The host ports that running containers hold. The tunnel's UDP port does not count: it has the number
 * of the proxy's TCP port, which a restarted node must get again.
 */
const takenPorts = async (docker: Pick<RelayDocker, 'listContainers'>): Promise<Set<number>> => {
  const running = (await docker.listContainers()).filter(({ Labels }) => !isPortForwarder(Labels))
  return new Set(
    running.flatMap(({ Ports }) => Ports.flatMap(({ PublicPort }) => PublicPort ?? [])),
  )
}

const untilReady = async (docker: RelayDocker, id: string, signal: AbortSignal): Promise<void> => {
  const line = await readFirstLogLine(docker, id, deadlineSignal(READY_TIMEOUT_MS, signal))
  if (line === 'ready') return
  // Silence may only mean a busy engine. Rules that the kernel rejected would be rejected again.
  const retryable = line === undefined
  throw new NetworkError('relay', `start the relay: ${line ?? 'it printed nothing'}`, { retryable })
}
