import { isIPv4 } from 'node:net'
import { NetworkError } from '../errors.ts'
import { type HelperContext, runHelper } from '../helper-container.ts'

export type HostAddressOptions = HelperContext & {
  /** Addresses of other hosts: the address is wanted by which this one reaches them. */
  towards: readonly string[]
}

/**
 * The IPv4 address of the engine's host, as a short-lived container on the host's own network sees
 * it. Throws ReachError `host-address`, or what the engine said.
 */
export const probeHostAddress = async (options: HostAddressOptions): Promise<string> => {
  const line = await runHelper(options, 'host-address', {
    Entrypoint: ['/usr/local/bin/node', '/usr/lib/serfnode/host-address.cjs'],
    Cmd: options.towards.slice(0, 16),
    HostConfig: { NetworkMode: 'host' },
  })
  if (line !== undefined && isIPv4(line) && !line.startsWith('127.')) return line
  const what =
    line === undefined
      ? 'the helper container printed nothing'
      : `"${line.slice(0, 80)}" is not an address`
  throw new NetworkError('host-address', `find out the address of the host: ${what}`, {
    retryable: true,
  })
}
