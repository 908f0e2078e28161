import { hasCause } from '../../drivers/docker/causes.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import type { ContainerSummary } from '../../drivers/docker/container-types.ts'
import { isUnanswered } from '../../drivers/docker/diagnose.ts'
import {
  createHelper,
  readFirstLogLine,
  removeHelper,
} from '../../drivers/docker/helpers/lifecycle.ts'
import { describeError } from '../../lib/errors.ts'
import { deadlineSignal } from '../../lib/time.ts'
import { formatHostPort } from '../../spec/service/host-ports.ts'
import { forwarderContainer, forwarderName, type PortForwarder } from './forwarder-container.ts'
import { heldPorts } from './plan-forwarders.ts'
import { boundPorts, findCollision } from './taken-ports.ts'

export type ForwarderFailure = {
  reason: string
  /** The host port that is taken. */
  port?: number
  /** The `host_ip`, if this host does not have it. */
  absentAddress?: string
  /** The engine was too slow, has restarted, or may be about to release the port. */
  isTransient?: boolean
}

export type ForwarderDocker = Pick<
  Docker,
  'createContainer' | 'startContainer' | 'removeContainer' | 'logs'
>

const READY_TIMEOUT_MS = 20_000

/** Resolves when the forwarder forwards, or with the reason why it cannot. It then leaves no container. */
export const openForwarder = async (
  docker: ForwarderDocker,
  forwarder: PortForwarder,
  image: string,
): Promise<ForwarderFailure | undefined> => {
  const name = forwarderName(forwarder)
  const open = async (): Promise<ForwarderFailure | undefined> => {
    await createHelper(docker, { name, config: forwarderContainer(forwarder, image) })
    await docker.startContainer(name)
    const line = await readFirstLogLine(docker, name, deadlineSignal(READY_TIMEOUT_MS))
    return line === 'ready'
      ? undefined
      : { reason: `${name}: ${line ?? 'it did not start'}`, isTransient: line === undefined }
  }
  const failure = await open().catch((error) => ({
    ...explainFailure(describeError(error), forwarder),
    ...(isUnanswered(error) && { isTransient: true }),
  }))
  if (failure) {
    // By name, because a create that has timed out may still have taken effect.
    await removeHelper(docker, name).catch(() => {
      // The next pass finds it.
    })
  }
  return failure
}

export const explainFailure = (message: string, forwarder: PortForwarder): ForwarderFailure => {
  const { address } = forwarder.run
  if (address && hasCause(message, 'no-such-address'))
    return { reason: `this host does not have the address ${address}`, absentAddress: address }
  if (!hasCause(message, 'port-in-use')) return { reason: message }
  const named = [...message.matchAll(/:(\d{1,5})\b/g)].map(([, port]) => Number(port))
  const port = heldPorts(forwarder).find((held) => named.includes(held.port))
  if (!port) return { reason: message }
  const taken = `port ${formatHostPort(port)}`
  if (!hasCause(message, 'port-allocated'))
    return { reason: `${taken} is taken by another program`, port: port.port }
  // The engine's own books: a container that is starting or going, or one whose start it never finished.
  const reason = `${taken} is reserved by Docker for no running container; if it stays so, restart Docker, which stops the containers of that host`
  return { reason, port: port.port, isTransient: true }
}

/** Undefined if the container has none of the forwarder's ports. */
export const explainCollision = (
  forwarder: PortForwarder,
  container: ContainerSummary,
): ForwarderFailure | undefined => {
  const port = findCollision(heldPorts(forwarder), boundPorts(container))
  const name = container.Names[0]?.replace(/^\//, '')
  const reason = port && `port ${formatHostPort(port)} is taken by the container ${name}`
  return reason ? { reason, port: port.port } : undefined
}
