import { IMAGE } from '../../test/support/images.ts'
import type { LabHost } from '../../test/support/lab/host.ts'

const PORT = 51_820

export const BARE_TUNNEL = 'bare-tunnel'

/** The address of each end inside the tunnel. */
export const bareTunnelAddress = (index: number): string => `192.0.2.${index + 1}`

/**
 * Connects two hosts by the WireGuard that a router would use, with nothing else in the path. Each end
 * is a container in its host's network, which has the bind mount `mount`.
 */
export const openBareTunnel = async (hosts: readonly LabHost[], mount: string): Promise<void> => {
  const sh = (host: LabHost, script: string) =>
    host.docker('exec', BARE_TUNNEL, 'sh', '-ec', script)
  const keys: string[] = []
  for (const host of hosts) {
    await host.docker(
      ...['run', '-d', '--name', BARE_TUNNEL, '--label', 'io.serfnode.helper=bench', '-v', mount],
      ...['--network', 'host', '--cap-add', 'NET_ADMIN', '--device', '/dev/net/tun'],
      ...['--no-healthcheck', '--entrypoint', 'sleep', IMAGE, '1d'],
    )
    keys.push(await sh(host, 'umask 077; wg genkey | tee /key | wg pubkey'))
  }
  for (const [index, host] of hosts.entries()) {
    const peer = 1 - index
    await sh(
      host,
      `ip link add bare type wireguard 2>/dev/null || wireguard-go bare >/dev/null 2>&1
       wg set bare private-key /key listen-port ${PORT} peer ${keys[peer]} \
         allowed-ips ${bareTunnelAddress(peer)} endpoint ${hosts[peer]?.address}:${PORT}
       ip address add ${bareTunnelAddress(index)}/24 dev bare
       ip link set bare up`,
    )
  }
}
