import { lookup } from 'node:dns/promises'
import { isIP } from 'node:net'
import { splitHostPort } from '../../lib/net.ts'
import { pause } from '../../lib/time.ts'
import { addressPeers, configuredTokens, type PeerSettings } from '../peer-settings.ts'
import { decodeToken } from '../secret/token.ts'

const LOOKUP_MS = 2_000

/**
 * The IP addresses of PEER and of the seeds in the tokens, as far as their names can be resolved now.
 * Names for which `isHere` holds are left out: such a container runs on this node's own engine.
 */
export const resolveSeedAddresses = async (
  settings: PeerSettings,
  isHere: (name: string) => Promise<boolean>,
): Promise<string[]> => {
  const hosts = [
    ...addressPeers(settings).map(({ host }) => host),
    ...configuredTokens(settings).flatMap((token) =>
      decodeToken(token).seeds.map(({ address }) => splitHostPort(address).host),
    ),
  ]
  const found = await Promise.all(
    [...new Set(hosts)].map(async (host) => {
      if (isIP(host)) return [host]
      if (await isHere(host)) return []
      const looking = lookup(host, { all: true }).catch(() => [])
      const addresses = await Promise.race([looking, pause(LOOKUP_MS)])
      return (addresses ?? []).map(({ address }) => address)
    }),
  )
  return found.flat()
}
