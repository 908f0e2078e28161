import type { Docker } from '../../drivers/docker/client.ts'
import type { ContainerSummary } from '../../drivers/docker/container-types.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { readFirstLogLine } from '../../drivers/docker/first-log-line.ts'
import { describeError } from '../../lib/errors.ts'
import { deadlineSignal } from '../../lib/time.ts'
import { formatHostPort } from '../../spec/service/host-ports.ts'
import { type Holder, holderContainer, holderName } from './forwarder-container.ts'
import { heldPorts } from './plan-forwarders.ts'
import { boundPorts, findCollision } from './taken-ports.ts'

export type HolderFailure = {
  reason: string
  /** The host port that is taken. */
  port?: number
  /** The `host_ip`, if this host does not have it. */
  absentAddress?: string
  /** The engine was too slow or unreachable. */
  isTransient?: boolean
}

export type HolderDocker = Pick<
  Docker,
  'createContainer' | 'startContainer' | 'removeContainer' | 'logs'
>

const READY_TIMEOUT_MS = 20_000

/** Resolves when the holder forwards, or with the reason why it cannot. It then leaves no container. */
export const openHolder = async (
  docker: HolderDocker,
  holder: Holder,
  image: string,
): Promise<HolderFailure | undefined> => {
  const name = holderName(holder)
  const open = async (): Promise<HolderFailure | undefined> => {
    await docker.createContainer(name, holderContainer(holder, image))
    await docker.startContainer(name)
    const line = await readFirstLogLine(docker, name, deadlineSignal(READY_TIMEOUT_MS))
    return line === 'ready'
      ? undefined
      : { reason: `${name}: ${line ?? 'it did not start'}`, isTransient: line === undefined }
  }
  const failure = await open().catch((error) => ({
    ...explainFailure(describeError(error), holder),
    isTransient: isDockerError(error, 'timeout') || isDockerError(error, 'unreachable'),
  }))
  if (failure) {
    await docker.removeContainer(name, { force: true }).catch(() => {
      // It is gone, or the next pass finds it.
    })
  }
  return failure
}

export const explainFailure = (message: string, holder: Holder): HolderFailure => {
  const { address } = holder.run
  if (address && /cannot assign requested address/i.test(message))
    return { reason: `this host does not have the address ${address}`, absentAddress: address }
  if (!/port is already allocated|address already in use/i.test(message)) return { reason: message }
  const named = [...message.matchAll(/:(\d{1,5})\b/g)].map(([, port]) => Number(port))
  const port = heldPorts(holder).find((held) => named.includes(held.port))
  if (!port) return { reason: message }
  return { reason: `port ${formatHostPort(port)} is taken by another program`, port: port.port }
}

/** Undefined if the container has none of the holder's ports. */
export const explainCollision = (
  holder: Holder,
  container: ContainerSummary,
): HolderFailure | undefined => {
  const port = findCollision(heldPorts(holder), boundPorts(container))
  const name = container.Names[0]?.replace(/^\//, '')
  const reason = port && `port ${formatHostPort(port)} is taken by the container ${name}`
  return reason ? { reason, port: port.port } : undefined
}
