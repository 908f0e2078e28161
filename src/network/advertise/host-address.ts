import { isIPv4 } from 'node:net'
import { type HelperContext, runNodeHelper } from '../../drivers/docker/helpers/node-helper.ts'
import { NetworkError } from '../errors.ts'

type HostAddressOptions = HelperContext & {
  /** Addresses of other hosts. The result is the source address of the route to them. */
  towards: readonly string[]
}

/**
 * The IPv4 address of the engine's host, as seen by a helper container on the host's network.
 * Throws NetworkError `host-address`, or the engine's error.
 */
export const probeHostAddress = async (options: HostAddressOptions): Promise<string> => {
  const line = await runNodeHelper(options, 'host-address', {
    Entrypoint: ['/usr/local/bin/node', '/usr/lib/serfnode/host-address.cjs'],
    Cmd: options.towards.slice(0, 16),
    HostConfig: { NetworkMode: 'host' },
  })
  if (line !== undefined && isIPv4(line) && !line.startsWith('127.')) return line
  const reason =
    line === undefined
      ? 'the helper container printed nothing'
      : `"${line.slice(0, 80)}" is not an address`
  throw new NetworkError('host-address', `determine the address of the host: ${reason}`, {
    retryable: true,
  })
}
