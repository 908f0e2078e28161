import { networkInterfaces } from 'node:os'
import { normalizeIp } from '../../../lib/ip.ts'
import { findHostAddress, isDockerBridge, isFloatingLabel } from '../local-address.ts'
import { dial } from './dial.ts'

/** `network` is a range such as 10.0.0.0/24. */
export type HostInterface = { name: string; address: string; network: string }

/** The IPv4 addresses of a host, without those of loopback and Docker's bridges, or a floating one. */
export type HostNetwork = {
  interfaces: HostInterface[]
  /** That of the default route. */
  defaultAddress?: string | undefined
  /** That of the route to the other hosts, or else of the default route. */
  routed?: string | undefined
  /** That from which one of `fallback.peers` accepted a connection. */
  answered?: string | undefined
}

export type HostNetworkRequest = {
  /** Addresses of other hosts. */
  towards: readonly string[]
  /** If the host does not have `address`, it connects to these `ip:port`. */
  fallback?: { address: string; peers: readonly string[] } | undefined
}

/** Keeps the result within one line of a container's log. */
const MAX_INTERFACES = 32

/** For a process on the host's network. */
export const readHostNetwork = async ({
  towards,
  fallback,
}: HostNetworkRequest): Promise<HostNetwork> => {
  const [defaultAddress, routed] = [await findHostAddress([]), await findHostAddress(towards)]
  const isNamed = ({ address }: HostInterface): number =>
    Number([defaultAddress, routed, fallback?.address].includes(address))
  const interfaces = listInterfaces()
    .sort((a, b) => isNamed(b) - isNamed(a))
    .slice(0, MAX_INTERFACES)
  const isMissing = fallback && !interfaces.some(({ address }) => address === fallback.address)
  const answered = isMissing ? (await dial({ targets: fallback.peers })).source : undefined
  return { interfaces, defaultAddress, routed, answered }
}

/** An address that was added to `lo` counts, although Node.js calls it internal. */
export const listInterfaces = (): HostInterface[] =>
  Object.entries(networkInterfaces())
    .filter(([name]) => !isDockerBridge(name) && !isFloatingLabel(name))
    .flatMap(([name, infos = []]) =>
      infos
        .filter(({ family, address }) => family === 'IPv4' && !address.startsWith('127.'))
        .map(({ address, cidr }) => ({
          name,
          address,
          network: normalizeIp(cidr ?? `${address}/32`),
        })),
    )
