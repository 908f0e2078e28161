// The networks of rented servers and of machines at home. Each set-up lasts until its host is switched off.

import type { LabHost } from './host.ts'
import type { Lab } from './lab.ts'
import { labNames } from './names.ts'
import { shellOnSwitch } from './network.ts'

const numberOf = ({ name }: LabHost): number => 10 + Number(name.slice(1))
const onSwitch = (lab: Lab, script: string) => shellOnSwitch(labNames(lab.id).switchFolder, script)
const onHost = (host: LabHost, script: string) => host.exec(['sh', '-ec', script])

export const publicAddress = (host: LabHost): string => `203.0.113.${numberOf(host)}`

/** Adds `wan`, which has a public address and the default route. `eth0` is then the private network. */
export const addPublicInterface = async (lab: Lab, host: LabHost): Promise<void> => {
  const port = `${host.name}wan`
  await onSwitch(
    lab,
    `if ip link add br1 type bridge; then ip address add 203.0.113.1/24 dev br1; ip link set br1 up; fi
    ip link del ${port} || true
    ip link add ${port} type veth peer name wan netns ${await host.pid()}
    ip link set ${port} master br1 up`,
  )
  await onHost(
    host,
    `ip address add ${publicAddress(host)}/24 dev wan; ip link set wan up
    ip route replace default via 203.0.113.1`,
  )
}

/** The public address of a host behind NAT. */
export const natAddress = (host: LabHost): string => `198.51.100.${numberOf(host)}`

/**
 * Moves `eth0` to a private network of its own, behind `natAddress`. With 1:1 NAT all ports are
 * forwarded, and behind a router that masquerades only that of ssh. Neither turns a host's own packets back.
 */
export const putBehindNat = async (
  lab: Lab,
  host: LabHost,
  kind: '1:1' | 'masquerade',
): Promise<void> => {
  const { name } = host
  const [subnet, outside] = [`192.168.${numberOf(host)}`, natAddress(host)]
  const forwarded = kind === '1:1' ? '' : '-p tcp --dport 22'
  await onSwitch(
    lab,
    `ip link set ${name} nomaster; ip address replace ${subnet}.1/24 dev ${name}
    iptables -w -t nat -A PREROUTING ! -i ${name} -d ${outside} ${forwarded} -j DNAT --to ${subnet}.10
    iptables -w -t nat -A POSTROUTING -s ${subnet}.10 -j SNAT --to ${outside}
    iptables -w -A FORWARD -o ${name} -m conntrack ! --ctstate DNAT,ESTABLISHED,RELATED -j DROP`,
  )
  await onHost(
    host,
    `ip address flush dev eth0; ip address add ${subnet}.10/24 dev eth0
    ip route replace default via ${subnet}.1`,
  )
}

export const ipv6Address = (host: LabHost): string => `2001:db8::${numberOf(host)}`

/** Gives `eth0` an IPv6 address. With `only`, it loses its IPv4 address. */
export const addIpv6 = (host: LabHost, { only = false } = {}): Promise<string> =>
  onHost(
    host,
    `echo 0 >/proc/sys/net/ipv6/conf/eth0/disable_ipv6
    ip address replace ${ipv6Address(host)}/64 dev eth0 nodad
    ${only ? 'ip -4 address flush dev eth0' : ''}`,
  )

/** What `ufw enable` does with ssh allowed: the host itself accepts nothing else, not even from its containers. */
export const denyIncoming = (host: LabHost): Promise<string> =>
  onHost(
    host,
    `rule='iptables -w -A INPUT'; $rule -i lo -j ACCEPT; $rule -p tcp --dport 22 -j ACCEPT
    $rule -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT; iptables -w -P INPUT DROP`,
  )
