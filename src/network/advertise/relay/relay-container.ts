import { createHash } from 'node:crypto'
import type { ContainerCreate, PortMap } from '../../../drivers/docker/container-types.ts'
import type { RelayPort } from './relay-ports.ts'

/** The node's container id, on its relay. */
export const RELAY_OF = 'io.serfnode.relay-of'
/** Hash of what it forwards, and where to. */
const SPEC = 'io.serfnode.spec'

/** What a relay does: for which node, where it is, and what is published. */
export type RelaySpec = {
  /** The node's container. */
  node: { id: string; name: string; image: string }
  /** More labels. */
  labels: Record<string, string>
  /** A network of the node, and the node's address there. */
  network: string
  target: string
  ports: readonly RelayPort[]
}

export const relayName = ({ node }: Pick<RelaySpec, 'node'>): string => `${node.name}_relay`

/** Not of the host's ports, which are found when it starts. */
const specOf = ({ network, target, ports }: RelaySpec): string =>
  createHash('sha256')
    .update(JSON.stringify([network, target, ...ports.map(keyOf)]))
    .digest('hex')
    .slice(0, 16)

const keyOf = ({ container, protocol }: RelayPort): string => `${container}/${protocol}`

export const matchesRelaySpec = (labels: Record<string, string>, spec: RelaySpec): boolean =>
  labels[SPEC] === specOf(spec)

/**
 * The relay's container. It lives in the node's process namespace, so that the kernel ends it
 * together with the node, however the node ends; and it holds no more than its own network.
 */
export const relayContainerConfig = (spec: RelaySpec): ContainerCreate => {
  const { node, network, target, ports, labels } = spec
  const bindings: PortMap = {}
  for (const port of ports) {
    const { host, address } = port
    bindings[keyOf(port)] = [{ HostPort: String(host ?? ''), ...(address && { HostIp: address }) }]
  }
  const names = Object.keys(bindings)
  return {
    Image: node.image,
    User: '0:0',
    Entrypoint: ['/usr/lib/serfnode/relay'],
    Cmd: [target, ...names],
    Labels: { ...labels, [RELAY_OF]: node.id, [SPEC]: specOf(spec) },
    ExposedPorts: Object.fromEntries(names.map((name) => [name, {}])),
    Healthcheck: { Test: ['NONE'] },
    HostConfig: {
      NetworkMode: network,
      PidMode: `container:${node.id}`,
      PortBindings: bindings,
      AutoRemove: true,
      CapDrop: ['ALL'],
      CapAdd: ['NET_ADMIN', 'NET_RAW'],
      SecurityOpt: ['no-new-privileges'],
      Sysctls: { 'net.ipv4.ip_forward': '1' },
      // Its own volume at the image's /serfnode would be left behind.
      Tmpfs: { '/run': 'size=64k', '/serfnode': 'size=4k' },
      LogConfig: { Type: 'json-file', Config: { 'max-size': '64k', 'max-file': '1' } },
    },
  }
}
