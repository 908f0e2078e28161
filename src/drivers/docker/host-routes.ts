// Reads the routes, addresses and DNS options of the engine's host, through a helper container in its
// network.

import { embedScript } from '../../lib/embed-script.ts'
import {
  contains,
  ipFamily,
  isAddress,
  isCidr,
  normalizeIp,
  overlaps,
  prefixLength,
  rangeSize,
} from '../../lib/ip.ts'
import type { DockerNetwork } from './client.ts'
import { DockerError } from './errors.ts'
import { type HelperContext, runNodeHelper } from './helpers/node-helper.ts'

export const OPTIONS_AWK = embedScript('./dns-options.awk', import.meta.url)
export const ROUTES_AWK = embedScript('./host-routes.awk', import.meta.url)
const SCRIPT = embedScript('./host-routes.bash', import.meta.url)

/** A wider route, such as a VPN's 0.0.0.0/1, stands for the default route. */
const MIN_PREFIX = { 4: 8, 6: 16 }

/** No network gets its subnet from these. */
const IRRELEVANT = ['127.0.0.0/8', '224.0.0.0/3', '::1/128', 'fe80::/10', 'ff00::/8']

type HostRoutes = {
  /** A range is listed once for each device that leads to it. */
  routes: string[]
  /** Those that a container without options of its own gets from the engine. */
  dnsOptions: string[]
}

/** Throws DockerError. */
export const readHostRoutes = async (
  context: HelperContext,
  purpose = 'host-routes',
): Promise<HostRoutes> => {
  const line = await runNodeHelper(context, purpose, {
    Entrypoint: ['/bin/bash', '-c', SCRIPT, 'bash', OPTIONS_AWK, ROUTES_AWK],
    Cmd: [],
    HostConfig: { NetworkMode: 'host' },
  })
  if (line?.startsWith('routes '))
    return { routes: parseRoutes(line), dnsOptions: parseDnsOptions(line) }
  const reason = line?.slice(0, 200) ?? 'the helper container printed nothing'
  throw new DockerError('malformed', `read the routes of the host: ${reason}`, {
    retryable: true,
  })
}

export const parseRoutes = (line: string): string[] =>
  line
    .split(' ')
    // The last word is the full stop, or is incomplete.
    .slice(1, -1)
    .map((word) => (isAddress(word) ? toHostRange(word) : word))
    .filter((range) => isCidr(range) && prefixLength(range) >= MIN_PREFIX[ipFamily(range)])
    .filter((range) => !IRRELEVANT.some((other) => overlaps(other, range)))
    .map(normalizeIp)

export const parseDnsOptions = (line: string): string[] =>
  (/ options=(\S*)/.exec(line)?.[1] ?? '').split(',').filter((word) => /^[\w:-]+$/.test(word))

const toHostRange = (address: string): string => `${address}/${ipFamily(address) === 4 ? 32 : 128}`

/**
 * Leaves out one route to each subnet of a Docker bridge, so that a LAN with the same subnet
 * remains, and the host's addresses on those bridges. Ranges within another are left out too.
 */
export const withoutBridges = (
  routes: readonly string[],
  networks: readonly Pick<DockerNetwork, 'Driver' | 'IPAM'>[],
): string[] => {
  const subnets = new Set(
    networks
      .filter(({ Driver }) => Driver === 'bridge')
      .flatMap(({ IPAM }) => IPAM.Config)
      .flatMap(({ Subnet = '' }) => (isCidr(Subnet) ? normalizeIp(Subnet) : [])),
  )
  const isOnBridge = (range: string): boolean =>
    rangeSize(range) === 1 && [...subnets].some((subnet) => contains(subnet, range))
  const unmatched = new Set(subnets)
  const ranges = [
    ...new Set(routes.filter((range) => !unmatched.delete(range) && !isOnBridge(range))),
  ]
  return ranges
    .filter((range) => !ranges.some((other) => other !== range && contains(other, range)))
    .sort()
}
