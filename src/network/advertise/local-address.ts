import { createSocket } from 'node:dgram'
import { readFile } from 'node:fs/promises'
import { BlockList, isIP, isIPv4 } from 'node:net'
import { type NetworkInterfaceInfo, networkInterfaces } from 'node:os'
import { alignedDelayMs, pause, TICK_MS } from '../../lib/time.ts'

type Interfaces = NodeJS.Dict<NetworkInterfaceInfo[]>

/**
 * The IPv4 address of the default route's interface, or else the first non-loopback address.
 * Undefined without a network. `routes` is the content of /proc/net/route.
 */
export const chooseLocalAddress = (interfaces: Interfaces, routes: string): string | undefined =>
  defaultRouteAddress(interfaces, routes) ?? localAddresses(interfaces)[0]

const defaultRouteAddress = (interfaces: Interfaces, routes: string): string | undefined => {
  const defaultRoute = routes
    .split('\n')
    .map((line) => line.split('\t'))
    .find(([, destination, , , , , , mask]) => destination === '00000000' && mask === '00000000')
  return interfaces[defaultRoute?.[0] ?? '']?.find(isExternalIPv4)?.address
}

/** Docker's bridges, whose addresses work only from this host's own containers. */
export const isDockerBridge = (name: string): boolean =>
  /^(docker\d+|docker_gwbridge|br-[0-9a-f]{12})$/.test(name)

/**
 * The label that the script `floating-address` gives its address, and that Node.js lists as an
 * interface. That address moves between hosts, so it is never a host's own.
 */
export const isFloatingLabel = (name: string): boolean => name.endsWith(':snfl')

/**
 * The address at which other hosts reach this one: the first of `towards` that belongs to this host
 * and not to a Docker bridge, or else that of the default route. Undefined if there is neither.
 */
export const chooseHostAddress = (
  interfaces: Interfaces,
  routes: string,
  towards: readonly (string | undefined)[],
): string | undefined => {
  const names = Object.keys(interfaces).filter((name) => !isDockerBridge(name))
  const local = localAddresses(Object.fromEntries(names.map((name) => [name, interfaces[name]])))
  return (
    towards.find((address) => local.includes(address ?? '')) ??
    defaultRouteAddress(interfaces, routes)
  )
}

const readRoutes = () => readFile('/proc/net/route', 'utf8')

export const findLocalAddress = async (): Promise<string | undefined> =>
  chooseLocalAddress(networkInterfaces(), await readRoutes())

/** For a process on the host's network: its source address for the first routable target. */
export const findHostAddress = async (targets: readonly string[]): Promise<string | undefined> => {
  const towards = await Promise.all(targets.map(sourceAddressFor))
  return chooseHostAddress(networkInterfaces(), await readRoutes(), towards)
}

/** All IPv4 addresses of this network namespace, except loopback and the floating address. */
export const localAddresses = (interfaces: Interfaces = networkInterfaces()): string[] =>
  Object.entries(interfaces).flatMap(([name, infos = []]) =>
    isFloatingLabel(name) ? [] : infos.filter(isExternalIPv4).map(({ address }) => address),
  )

/** Whether an IP address, in any notation, belongs to this network namespace. */
export const isLocalAddress = (
  address: string,
  interfaces: Interfaces = networkInterfaces(),
): boolean => {
  const local = new BlockList()
  for (const info of Object.values(interfaces).flatMap((infos) => infos ?? [])) {
    local.addAddress(info.address, info.family === 'IPv6' ? 'ipv6' : 'ipv4')
  }
  return isIP(address) !== 0 && local.check(address, isIPv4(address) ? 'ipv4' : 'ipv6')
}

const isExternalIPv4 = ({ family, internal }: NetworkInterfaceInfo): boolean =>
  family === 'IPv4' && !internal

/**
 * The source address that the kernel would use for `target`; undefined if there is no route.
 * Nothing is sent: connecting a UDP socket only selects its addresses.
 */
export const sourceAddressFor = (target: string): Promise<string | undefined> =>
  new Promise((resolve) => {
    if (!isIPv4(target)) return resolve(undefined)
    const socket = createSocket('udp4')
    const finish = (address: string | undefined): void => {
      socket.close()
      resolve(address?.startsWith('127.') ? undefined : address)
    }
    socket.once('error', () => finish(undefined))
    socket.once('connect', () => finish(socket.address().address))
    socket.connect(9, target)
  })

/** Calls `onChange` whenever the local addresses change, until the signal aborts. */
export const watchLocalAddresses = async (
  onChange: () => void,
  signal: AbortSignal,
): Promise<void> => {
  let previous = localAddresses().join()
  while (!signal.aborted) {
    await pause(alignedDelayMs(TICK_MS), signal)
    const current = localAddresses().join()
    if (current === previous || signal.aborted) continue
    previous = current
    onChange()
  }
}
