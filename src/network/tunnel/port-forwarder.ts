/*
 * Docker cannot publish a port of a running container, and the router must not be recreated when a second
 * host joins. The port forwarder publishes the tunnel's UDP port instead, and forwards it in the kernel.
 */

import type { Docker } from '../../drivers/docker/client.ts'
import type { ContainerCreate } from '../../drivers/docker/container-types.ts'
import { parsePortConflict } from '../../drivers/docker/diagnose.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { readFirstLogLine } from '../../drivers/docker/helpers/first-log-line.ts'
import type { HelperDocker } from '../../drivers/docker/helpers/node-helper.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { describeError } from '../../lib/errors.ts'
import { stableHash } from '../../lib/hash.ts'
import { deadlineSignal } from '../../lib/time.ts'
import { NetworkError } from '../errors.ts'
import { WIREGUARD_PORT } from './wireguard-config.ts'

export const PORT_FORWARDER_NAME = 'serfnode-tunnel'
const HELPER_LABEL = 'io.serfnode.helper'
const PURPOSE = 'tunnel'
export const PORT_FORWARDER_FILTER = `${HELPER_LABEL}=${PURPOSE}`
const SPEC_LABEL = 'io.serfnode.spec'

/** Raise it when the script `tunnel-port` changes. A new image alone does not replace the forwarder. */
const VERSION = 1
const READY_TIMEOUT_MS = 10_000

type ForwarderDocker = HelperDocker & Pick<Docker, 'inspectContainer'>

export type PortForwarderSpec = {
  image: string
  /** The host's UDP port. */
  port: number
  /** The router's uplink. */
  network: string
  /**
   * On that network. `holder` is the forwarder's own: it is fixed, so that the host's NAT entries
   * outlive the container. These names are hashed into its label.
   */
  addresses: { holder: string; router: string; node: string }
}

/**
 * Keeps a running forwarder that matches `spec`, or else replaces it. Returns the time of its start.
 * Throws NetworkError `tunnel`, or the engine's error.
 */
export const ensurePortForwarder = async (
  docker: ForwarderDocker,
  spec: PortForwarderSpec,
  signal: AbortSignal,
): Promise<string> => {
  const existing = await inspectIfExists(docker, PORT_FORWARDER_NAME)
  if (existing) {
    const { Id, Config, State } = existing
    if (!isPortForwarder(Config.Labels)) {
      const reason = `another container has the name ${PORT_FORWARDER_NAME}; rename or remove it`
      throw new NetworkError('tunnel', reason)
    }
    if (State.Status === 'running' && Config.Labels[SPEC_LABEL] === specHash(spec))
      return State.StartedAt
    await removeContainer(docker, Id)
  }
  const { Id } = await docker.createContainer(PORT_FORWARDER_NAME, toContainerConfig(spec))
  try {
    await docker.startContainer(Id)
    const deadline = deadlineSignal(READY_TIMEOUT_MS, signal)
    const line = await readFirstLogLine(docker, Id, deadline)
    if (line !== 'ready') throw new NetworkError('tunnel', line ?? 'its container printed nothing')
    return (await docker.inspectContainer(Id)).State.StartedAt
  } catch (error) {
    // A node that stops leaves the forwarder to its successor.
    if (!signal.aborted) await removeContainer(docker, Id)
    throw error
  }
}

export const removePortForwarder = async (docker: ForwarderDocker): Promise<void> => {
  const existing = await inspectIfExists(docker, PORT_FORWARDER_NAME)
  if (existing && isPortForwarder(existing.Config.Labels))
    await removeContainer(docker, existing.Id)
}

export const isPortForwarder = (labels: Readonly<Record<string, string>>): boolean =>
  labels[HELPER_LABEL] === PURPOSE

/** For `status`. */
export const describeForwarderFailure = (port: number, error: unknown): string =>
  parsePortConflict(error)
    ? `port ${port}/udp is taken, so traffic from other hosts takes a slower way over TCP; stop the program that uses it`
    : `cannot open port ${port}/udp for traffic from other hosts: ${describeError(error)}`

const specHash = ({ port, network, addresses }: PortForwarderSpec): string =>
  stableHash([VERSION, port, network, addresses])

const toContainerConfig = (spec: PortForwarderSpec): ContainerCreate => {
  const { image, port, network, addresses } = spec
  const innerPort = `${WIREGUARD_PORT}/udp`
  return {
    Image: image,
    User: '0:0',
    Entrypoint: ['/usr/lib/serfnode/tunnel-port'],
    Cmd: [addresses.router, addresses.node],
    Labels: { [HELPER_LABEL]: PURPOSE, [SPEC_LABEL]: specHash(spec) },
    ExposedPorts: { [innerPort]: {} },
    Healthcheck: { Test: ['NONE'] },
    StopSignal: 'SIGKILL',
    HostConfig: {
      NetworkMode: network,
      PortBindings: { [innerPort]: [{ HostIp: '0.0.0.0', HostPort: String(port) }] },
      RestartPolicy: { Name: 'always' },
      CapDrop: ['ALL'],
      CapAdd: ['NET_ADMIN'],
      SecurityOpt: ['no-new-privileges'],
      Sysctls: { 'net.ipv4.ip_forward': '1' },
      // Without a mount there, the image's /serfnode would leave an anonymous volume behind.
      Tmpfs: { '/serfnode': 'size=4k' },
      LogConfig: { Type: 'json-file', Config: { 'max-size': '64k', 'max-file': '1' } },
    },
    NetworkingConfig: {
      EndpointsConfig: { [network]: { IPAMConfig: { IPv4Address: addresses.holder } } },
    },
  }
}

/** A conflict means that the engine is already removing the container. */
const removeContainer = async (docker: ForwarderDocker, id: string): Promise<void> => {
  try {
    await docker.removeContainer(id, { force: true, volumes: true })
  } catch (error) {
    if (!isDockerError(error, 'not-found') && !isDockerError(error, 'conflict')) throw error
  }
}
