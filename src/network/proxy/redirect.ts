import { hasCause } from '../../drivers/docker/causes.ts'
import { type HelperContext, runNodeHelper } from '../../drivers/docker/helpers/node-helper.ts'
import { NetworkError } from '../errors.ts'

/** Sends the node's traffic for `net` through the container at `via`. */
export type SubnetRoute = {
  net: string
  via: string
  /** The node's addresses on the network of `via`, whose other containers learn its MAC address. */
  announced?: readonly string[]
}

const routeArgs = ({ net, via, announced = [] }: SubnetRoute): string[] => [net, via, ...announced]

/**
 * TCP starts with small segments and tries larger ones, so it needs no ICMP on a link with a small
 * MTU. With `1` it would do so only after a stall of 3 s, longer than a TLS handshake may take.
 */
const MTU_PROBING = { 'net.ipv4.tcp_mtu_probing': '2' }

/**
 * Redirects TCP connections to `net` to `port` on the node's loopback. The rule applies only in the
 * node's network namespace, until its container exits. A helper adds it, because the node lacks the
 * capability. Throws NetworkError `redirect`, or the engine's error.
 */
export const redirectToProxy = (
  helper: HelperContext,
  { net, port }: { net: string; port: number },
): Promise<void> => runNetworkScript(helper, 'redirect', [net, String(port)])

/**
 * Like `redirectToProxy`, for connections from other containers: the node takes all addresses of
 * `net`. Its own one, `address`, keeps its ports. This helper runs at each start of a host's node, so
 * it also turns on MTU probing there, unless the engine refuses that, and adds `route`.
 */
export const claimServiceSubnet = (
  helper: HelperContext,
  { net, address, port }: { net: string; address: string; port: number },
  route?: SubnetRoute,
): Promise<void> => {
  const args = [net, address, String(port), ...(route ? routeArgs(route) : [])]
  const claim = (sysctls?: Record<string, string>): Promise<void> =>
    runNetworkScript(helper, 'take-services', args, sysctls)
  return claim(MTU_PROBING).catch((error) => {
    if (!hasCause(error, 'sysctl-refused')) throw error
    return claim()
  })
}

export const routeServiceSubnet = (helper: HelperContext, route: SubnetRoute): Promise<void> =>
  runNetworkScript(helper, 'route-services', routeArgs(route))

const runNetworkScript = async (
  helper: HelperContext,
  script: string,
  args: string[],
  sysctls?: Record<string, string>,
): Promise<void> => {
  const line = await runNodeHelper(helper, script, {
    Entrypoint: [`/usr/lib/serfnode/${script}`],
    Cmd: args,
    HostConfig: {
      NetworkMode: `container:${helper.node.id}`,
      CapAdd: ['NET_ADMIN', 'NET_RAW'],
      // /proc/sys is read-only in a container, so the engine has to set these.
      ...(sysctls && { Sysctls: sysctls }),
      Tmpfs: { '/run': 'size=64k', '/serfnode': 'size=4k' },
    },
  })
  if (line === 'ready') return
  throw new NetworkError('redirect', `set up the proxy: ${line ?? 'it printed nothing'}`, {
    retryable: line === undefined,
  })
}
