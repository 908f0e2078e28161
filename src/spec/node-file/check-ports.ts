import { portKey } from '../container/ports.ts'
import type { NodeValues } from '../settings/settings.ts'
import type { ChildPort, ChildSettings } from '../types.ts'
import type { Located } from '../yaml/value-parser.ts'
import { report, warn, type YamlValue } from '../yaml/yaml-value.ts'
import type { NamedChild } from './children.ts'

const DNS_PORT = 53

/** Whether a child listens on port 53, in which case the node's DNS is turned off. */
export const usesDnsPort = ({ ports, expose }: Pick<ChildSettings, 'ports' | 'expose'>): boolean =>
  [...ports, ...expose].some(({ container }) => container === DNS_PORT)

/**
 * Children and Serf share one network namespace. Rejects ports that Serf listens on and host ports
 * that are published twice, and warns about port 53 and ports that two children declare.
 */
export const checkPorts = (
  children: readonly NamedChild[],
  {
    serf_port,
    rpc_port,
    peer_port,
    dns,
    ports: nodeWidePorts,
  }: Pick<NodeValues, 'serf_port' | 'rpc_port' | 'dns' | 'ports'> & { peer_port?: number },
): void => {
  const hostPorts = new Map<string, { port: ChildPort; child: string }>()
  const ownerByPort = new Map<string, string>()
  const nodeWide = new Set(nodeWidePorts.map(({ at }) => at))
  let isDnsOff = !dns
  for (const { name, raw } of children) {
    for (const { port, at } of flattenPorts([...(raw.ports ?? []), ...(raw.expose ?? [])])) {
      const { container, protocol } = port
      if (container === serf_port || (container === rpc_port && protocol === 'tcp')) {
        report(
          at,
          `found ${container}, but Serf listens on that port, and children share its network`,
        )
      }
      if (container === peer_port && protocol === 'tcp') {
        report(at, `found ${container}, but that is SERFNODE_PEER_PORT`)
      }
      if (container === DNS_PORT && !isDnsOff) {
        isDnsOff = true
        const consequence = 'cluster names are in the hosts file only'
        warn(at, `DNS is off: child "${name}" has port ${DNS_PORT}; ${consequence}`)
      }
      checkHostPort(hostPorts, { port, child: name }, at)
      if (nodeWide.has(at)) continue
      const other = ownerByPort.get(portKey(port)) ?? name
      if (other !== name) {
        warn(
          at,
          `"${other}" has port ${portKey(port)} too; children share a network, so only one of them can listen on it`,
        )
      }
      ownerByPort.set(portKey(port), other)
    }
  }
}

type PortUse = { port: ChildPort; child: string }

const checkHostPort = (
  hostPorts: Map<string, PortUse>,
  { port, child }: PortUse,
  at: YamlValue,
): void => {
  if (port.host === undefined) return
  const key = `${port.host}/${port.protocol}`
  const taken = [hostPorts.get(key), hostPorts.get(`${key} at ${port.address ?? ''}`)].find(
    (use) => use !== undefined && conflicts(use.port, port),
  )
  if (taken !== undefined) {
    report(
      at,
      `the host's port ${key} is already mapped to ${portKey(taken.port)} of "${taken.child}"`,
    )
  }
  hostPorts.set(port.address === undefined ? key : `${key} at ${port.address}`, { port, child })
}

const conflicts = (a: ChildPort, b: ChildPort): boolean => a.container !== b.container

const flattenPorts = (
  list: readonly Located<ChildPort[]>[],
): { port: ChildPort; at: YamlValue }[] =>
  list.flatMap(({ parsed, at }) => parsed.map((port) => ({ port, at })))
