/*
 * Docker cannot publish a port of a running container, and the router must not be recreated when a second
 * host joins. The port forwarder publishes the tunnel's UDP port instead, and forwards it in the kernel.
 */

import type { Docker } from '../../drivers/docker/client.ts'
import type { ContainerCreate } from '../../drivers/docker/container-types.ts'
import { parsePortConflict } from '../../drivers/docker/diagnose.ts'
import { forwardingHelperConfig } from '../../drivers/docker/helpers/helper-config.ts'
import type { HelperDocker } from '../../drivers/docker/helpers/lifecycle.ts'
import {
  ensureHelper,
  readFirstLogLine,
  removeHelper,
  startHelper,
} from '../../drivers/docker/helpers/lifecycle.ts'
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
  /** The only address of the host on which the port listens. */
  bindAddress?: string | undefined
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
  const name = PORT_FORWARDER_NAME
  const { State } = await ensureHelper(docker, {
    existing: await inspectIfExists(docker, name),
    isOwn: isPortForwarder,
    nameTakenError: () =>
      new NetworkError('tunnel', `another container has the name ${name}; rename or remove it`),
    tryKeep: ({ State, Config }) =>
      State.Status === 'running' && Config.Labels[SPEC_LABEL] === specHash(spec),
    removesVolumes: true,
    start: () => startForwarder(docker, spec, signal),
  })
  return State.StartedAt
}

const startForwarder = (docker: HelperDocker, spec: PortForwarderSpec, signal: AbortSignal) =>
  startHelper(docker, {
    name: PORT_FORWARDER_NAME,
    config: toContainerConfig(spec),
    removesVolumes: true,
    untilReady: async (id) => {
      const line = await readFirstLogLine(docker, id, deadlineSignal(READY_TIMEOUT_MS, signal))
      if (line !== 'ready')
        throw new NetworkError('tunnel', line ?? 'its container printed nothing')
    },
    // A node that stops leaves the forwarder to its successor.
    staysAfter: () => signal.aborted,
  })

export const removePortForwarder = async (docker: ForwarderDocker): Promise<void> => {
  const existing = await inspectIfExists(docker, PORT_FORWARDER_NAME)
  if (existing && isPortForwarder(existing.Config.Labels))
    await removeHelper(docker, existing.Id, { removesVolumes: true })
}

export const isPortForwarder = (labels: Readonly<Record<string, string>>): boolean =>
  labels[HELPER_LABEL] === PURPOSE

/** For `status`. */
export const describeForwarderFailure = (port: number, error: unknown): string =>
  parsePortConflict(error)
    ? `port ${port}/udp is taken, so traffic from other hosts takes a slower way over TCP; stop the program that uses it, or reboot this host if that is a docker-proxy without a container, which a power cut can leave`
    : `cannot open port ${port}/udp for traffic from other hosts: ${describeError(error)}`

const specHash = ({ port, network, addresses, bindAddress }: PortForwarderSpec): string =>
  stableHash([VERSION, port, network, addresses, ...(bindAddress ? [bindAddress] : [])])

const toContainerConfig = (spec: PortForwarderSpec): ContainerCreate => {
  const { image, port, network, addresses, bindAddress = '0.0.0.0' } = spec
  const innerPort = `${WIREGUARD_PORT}/udp`
  return forwardingHelperConfig({
    Image: image,
    Entrypoint: ['/usr/lib/serfnode/tunnel-port'],
    Cmd: [addresses.router, addresses.node],
    Labels: { [HELPER_LABEL]: PURPOSE, [SPEC_LABEL]: specHash(spec) },
    ExposedPorts: { [innerPort]: {} },
    StopSignal: 'SIGKILL',
    HostConfig: {
      NetworkMode: network,
      PortBindings: { [innerPort]: [{ HostIp: bindAddress, HostPort: String(port) }] },
      RestartPolicy: { Name: 'always' },
    },
    NetworkingConfig: {
      EndpointsConfig: { [network]: { IPAMConfig: { IPv4Address: addresses.holder } } },
    },
  })
}
