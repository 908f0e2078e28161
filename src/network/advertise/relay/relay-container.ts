import { createHash } from 'node:crypto'
import type { ContainerCreate, PortMap } from '../../../drivers/docker/container-types.ts'
import { forwardingHelperConfig } from '../../../drivers/docker/helpers/helper-config.ts'
import type { RelayPort } from './relay-ports.ts'

/** The label of a relay that holds its node's container id. */
export const RELAY_OF = 'io.serfnode.relay-of'
/** The label with the hash of the forwarded ports and their target. */
const SPEC_LABEL = 'io.serfnode.spec'

/** Each published API has a relay of its own, so that a taken port closes no other. */
export type RelayPurpose = 'api' | 'consul' | 'metrics' | undefined

/** The label that ties a relay to its node. */
export const ownerLabel = (purpose: RelayPurpose): string =>
  purpose ? `io.serfnode.${purpose}-relay-of` : RELAY_OF

export type RelaySpec = {
  purpose?: RelayPurpose
  /** The node's container. */
  node: { id: string; name: string; image: string }
  /** Extra labels for the relay. */
  labels: Record<string, string>
  /** A network of the node; `target` is the node's address on it. */
  network: string
  target: string
  ports: readonly RelayPort[]
  /** The only address of the host on which the cluster's own ports listen. */
  bindAddress?: string | undefined
}

export const relayName = ({ node, purpose }: Pick<RelaySpec, 'node' | 'purpose'>): string =>
  `${node.name}_${purpose ?? 'relay'}`

/** Leaves out the host ports, which are chosen when the relay starts, except those of the API. */
const specHash = ({ purpose, network, target, ports, bindAddress }: RelaySpec): string =>
  createHash('sha256')
    .update(JSON.stringify([network, target, ...ports.map(portKey), ...(purpose ? ports : [])]))
    .update(bindAddress ?? '')
    .digest('hex')
    .slice(0, 16)

const portKey = ({ container, protocol }: RelayPort): string => `${container}/${protocol}`

export const matchesRelaySpec = (labels: Record<string, string>, spec: RelaySpec): boolean =>
  labels[SPEC_LABEL] === specHash(spec)

/**
 * The relay shares the node's PID namespace, so the kernel kills it with the node, however the node
 * exits. Its capabilities apply only to its own network namespace.
 */
export const relayContainerConfig = (spec: RelaySpec): ContainerCreate => {
  const { node, network, target, ports, labels } = spec
  const bindings: PortMap = {}
  for (const port of ports) {
    const { host, address = port.use === 'service' ? undefined : spec.bindAddress } = port
    bindings[portKey(port)] = [
      { HostPort: String(host ?? ''), ...(address && { HostIp: address }) },
    ]
  }
  const names = Object.keys(bindings)
  return forwardingHelperConfig({
    Image: node.image,
    Entrypoint: ['/usr/lib/serfnode/relay'],
    Cmd: [target, ...names],
    Labels: { ...labels, [ownerLabel(spec.purpose)]: node.id, [SPEC_LABEL]: specHash(spec) },
    ExposedPorts: Object.fromEntries(names.map((name) => [name, {}])),
    HostConfig: {
      NetworkMode: network,
      PidMode: `container:${node.id}`,
      PortBindings: bindings,
      AutoRemove: true,
      CapAdd: ['NET_RAW'],
      Tmpfs: { '/run': 'size=64k' },
    },
  })
}
