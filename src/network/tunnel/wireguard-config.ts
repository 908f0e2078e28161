import { isAddress, isCidr } from '../../lib/ip.ts'
import { splitHostPort } from '../../lib/net.ts'
import type { TunnelConfig, TunnelPeer } from '../router/router-config.ts'

/** The UDP port inside the router, the port forwarder and the node. The scripts have it too. */
export const WIREGUARD_PORT = 7840

/** The IPv4, UDP and WireGuard headers, and the authentication tag. */
const OVERHEAD_BYTES = 60
/** WireGuard pads each packet to a multiple of this. */
const PADDING_BYTES = 16
/** The path MTU that is assumed until it has been measured. */
export const SAFE_PATH_MTU = 1280
/** Below the 30 s for which Linux remembers a UDP flow. */
const KEEPALIVE_SECONDS = 25

/** The largest packet that crosses a path with this MTU in one piece. */
export const tunnelMtu = (pathMtu: number): number =>
  Math.floor((pathMtu - OVERHEAD_BYTES) / PADDING_BYTES) * PADDING_BYTES

/** 32 bytes in canonical base64. `wg` refuses a whole file for any other key. */
export const isPublicKey = (text: string): boolean =>
  /^[A-Za-z0-9+/]{42}[AEIMQUYcgkosw048]=$/.test(text)

export const isPort = (port: number): boolean =>
  Number.isInteger(port) && port >= 1 && port <= 65_535

/**
 * The input of the router's `tunnel` script: the format of `wg`, without the private key, and empty
 * if there is no tunnel. Keys and addresses come from other hosts, so invalid ones are left out.
 */
export const renderWireGuardConfig = (config: TunnelConfig | undefined): string => {
  if (!config) return ''
  const peers = config.peers.filter(({ publicKey }) => isPublicKey(publicKey)).map(renderPeer)
  return `${[`# MTU = ${config.mtu ?? tunnelMtu(SAFE_PATH_MTU)}`, ...peers].join('\n\n')}\n`
}

const renderPeer = ({ publicKey, endpoint, addresses, revision }: TunnelPeer): string => {
  const allowed = addresses.filter((address) => isAddress(address) || isCidr(address))
  return [
    '[Peer]',
    `PublicKey = ${publicKey}`,
    ...(revision === undefined ? [] : [`# Revision = ${JSON.stringify(revision)}`]),
    ...(endpoint !== undefined && isEndpoint(endpoint) ? [`Endpoint = ${endpoint}`] : []),
    // WireGuard answers to the source that it last saw, which exists only in NAT tables.
    ...(allowed.length > 0 ? [`PersistentKeepalive = ${KEEPALIVE_SECONDS}`] : []),
    ...allowed.map((address) => `AllowedIPs = ${address}`),
  ].join('\n')
}

const isEndpoint = (endpoint: string): boolean => {
  const { host, port } = splitHostPort(endpoint)
  return isAddress(host) && isPort(port)
}
