// A real WireGuard VPN between hosts of the lab, set up as docs/operate/vpn.md says. Declare `needs=wireguard`.

import { snippet } from '../docs.ts'
import type { LabHost } from './host.ts'

const PAGE = 'operate/vpn.md'

/** Each host gets a folder of its own. */
const PREPARE = `mkdir -p /srv/wireguard; mountpoint -q /etc/wireguard || mount --bind /srv/wireguard /etc/wireguard`

/** The output goes to a file, because WireGuard's process would keep a pipe open. */
const shell = (host: LabHost, script: string): Promise<string> =>
  host.exec([
    'sh',
    '-c',
    `${PREPARE}\n(set -e\n${script}\n) >/run/vpn.log 2>&1 </dev/null; code=$?; cat /run/vpn.log; exit $code`,
  ])

export const vpnAddress = ({ name }: LabHost): string => `10.8.0.${name.slice(1)}`

/** Returns the host's public key. */
export const makeVpnKey = (host: LabHost): Promise<string> =>
  shell(host, snippet(PAGE, 'Make keys', 'sh'))

/** `endpoint` is the peer's address outside the VPN, if it is reachable. */
export const describeVpn = (
  host: LabHost,
  { peer, key, endpoint }: { peer: LabHost; key: string; endpoint?: string },
): Promise<void> =>
  host.write(
    '/srv/wireguard/wg0.conf',
    snippet(PAGE, 'Describe the VPN', 'ini')
      .replace(/(Address = )[\d.]+/, `$1${vpnAddress(host)}`)
      .replace(/(AllowedIPs = )[\d.]+/, `$1${vpnAddress(peer)}`)
      .replace('PUBLIC_KEY_OF_THE_PEER', key)
      .replace(/Endpoint = .*/, endpoint ? `Endpoint = ${endpoint}:51820` : ''),
  )

export const startVpn = (host: LabHost): Promise<string> =>
  shell(host, snippet(PAGE, 'Start it', 'sh'))

export const stopVpn = (host: LabHost): Promise<string> => shell(host, 'wg-quick down wg0')
