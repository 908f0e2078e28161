import { isAddress, normalizeIp } from '../lib/ip.ts'
import { LOGIN_LABEL } from '../spec/compose/cluster-name.ts'

/**
 * The known addresses of a host: that in the cluster, its label `public_address`, and that of its ssh login.
 * A login is `[USER@]HOST[:PORT]`. One with a name is of no use, since that may be a site's own.
 */
export const listHostAddresses = (
  address: string | undefined,
  labels: Readonly<Record<string, string>> = {},
): string[] => {
  const login = /^(?:.*@)?(?:\[(.+)\]|([^:]+))(?::\d+)?$/.exec(labels[LOGIN_LABEL] ?? '')
  const texts = [address, labels['public_address'], login?.[1] ?? login?.[2]]
  return [...new Set(texts.flatMap((text) => (text && isAddress(text) ? normalizeIp(text) : [])))]
}
