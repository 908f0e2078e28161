import { NetworkError } from '../errors.ts'
import { type HelperContext, runHelper } from '../helper-container.ts'

/**
 * Has the kernel hand over connections, in the network of the node alone, until its container ends: what is
 * sent to `net` by TCP comes to `port` of the node's loopback. A node has no right to do that, but a
 * container that is started for a moment has. Throws ReachError `redirect`, or what the engine said.
 */
export const redirectToProxy = (
  helper: HelperContext,
  { net, port }: { net: string; port: number },
): Promise<void> => change(helper, 'redirect', [net, String(port)])

/**
 * The same for what comes from other containers: the node has all addresses of `net` from then on, one of which,
 * `address`, is its own and keeps its ports.
 */
export const claimServiceSubnet = (
  helper: HelperContext,
  { net, address, port }: { net: string; address: string; port: number },
): Promise<void> => change(helper, 'take-services', [net, address, String(port)])

/** Programs of the node reach the addresses of `net` by another container, at `via`. */
export const routeServiceSubnet = (
  helper: HelperContext,
  { net, via }: { net: string; via: string },
): Promise<void> => change(helper, 'route-services', [net, via])

const change = async (helper: HelperContext, what: string, args: string[]): Promise<void> => {
  const line = await runHelper(helper, what, {
    Entrypoint: [`/usr/lib/serfnode/${what}`],
    Cmd: args,
    HostConfig: {
      NetworkMode: `container:${helper.node.id}`,
      CapAdd: ['NET_ADMIN', 'NET_RAW'],
      Tmpfs: { '/run': 'size=64k', '/serfnode': 'size=4k' },
    },
  })
  if (line === 'ready') return
  throw new NetworkError('redirect', `set up the forwarder: ${line ?? 'it printed nothing'}`, {
    retryable: line === undefined,
  })
}
