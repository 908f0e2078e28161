import { lookup } from 'node:dns/promises'
import { isIP } from 'node:net'
import { splitHostPort } from '../../lib/net.ts'
import { pause } from '../../lib/time.ts'
import { addressPeers, configuredTokens, type PeerSettings } from '../peer-settings.ts'
import { decodeToken } from '../secret/token.ts'

const LOOKUP_TIMEOUT_MS = 2_000

/**
 * Resolves the hosts in PEER and in the tokens to IP addresses, as far as possible. Skips names
 * for which `isLocalContainer` is true, which are containers on this node's engine.
 */
export const resolveSeedAddresses = async (
  settings: PeerSettings,
  isLocalContainer: (name: string) => Promise<boolean>,
): Promise<string[]> => {
  const hosts = [
    ...addressPeers(settings).map(({ host }) => host),
    ...configuredTokens(settings).flatMap((token) =>
      decodeToken(token).seeds.map(({ address }) => splitHostPort(address).host),
    ),
  ]
  const resolved = await Promise.all(
    [...new Set(hosts)].map(async (host) => {
      if (isIP(host)) return [host]
      if (await isLocalContainer(host)) return []
      const pending = lookup(host, { all: true }).catch(() => [])
      const addresses = await Promise.race([pending, pause(LOOKUP_TIMEOUT_MS)])
      return (addresses ?? []).map(({ address }) => address)
    }),
  )
  return resolved.flat()
}
