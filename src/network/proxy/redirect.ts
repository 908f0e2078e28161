import { NetworkError } from '../errors.ts'
import { type HelperContext, runHelper } from '../helper-container.ts'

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
 * `net`. Its own one, `address`, keeps its ports.
 */
export const claimServiceSubnet = (
  helper: HelperContext,
  { net, address, port }: { net: string; address: string; port: number },
): Promise<void> => runNetworkScript(helper, 'take-services', [net, address, String(port)])

/** Routes the node's traffic for `net` through the container at `via`. */
export const routeServiceSubnet = (
  helper: HelperContext,
  { net, via }: { net: string; via: string },
): Promise<void> => runNetworkScript(helper, 'route-services', [net, via])

const runNetworkScript = async (
  helper: HelperContext,
  script: string,
  args: string[],
): Promise<void> => {
  const line = await runHelper(helper, script, {
    Entrypoint: [`/usr/lib/serfnode/${script}`],
    Cmd: args,
    HostConfig: {
      NetworkMode: `container:${helper.node.id}`,
      CapAdd: ['NET_ADMIN', 'NET_RAW'],
      Tmpfs: { '/run': 'size=64k', '/serfnode': 'size=4k' },
    },
  })
  if (line === 'ready') return
  throw new NetworkError('redirect', `set up the proxy: ${line ?? 'it printed nothing'}`, {
    retryable: line === undefined,
  })
}
