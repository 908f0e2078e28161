import type { ContainerCreate } from '../../drivers/docker/container-types.ts'
import { helperConfig } from '../../drivers/docker/helpers/helper-config.ts'
import type { RouterUplink } from './router-layout.ts'

export const ROUTER_NAME = 'serfnode-router'
export const ROUTER_SCRIPTS = '/usr/lib/serfnode/router'
export const ROUTER_VERSION_LABEL = 'io.serfnode.router-version'

/**
 * Raise this with any change of the router's scripts or of its container's settings. A router of
 * another version is replaced, which cuts the connections through it.
 */
export const ROUTER_VERSION = '3'

export type RouterSpec = {
  image: string
  uplink: RouterUplink
  labels: Readonly<Record<string, string>>
}

/** What the router uses where the host has it. */
export type HostFeatures = { tun: boolean; ipv6: boolean }

/** `default` applies to the interfaces that are connected later. */
const onAllInterfaces = (family: string, settings: Record<string, string>) =>
  Object.fromEntries(
    Object.entries(settings).flatMap(([key, value]) =>
      ['all', 'default'].map((scope) => [`net.${family}.conf.${scope}.${key}`, value]),
    ),
  )

const SYSCTLS = {
  'net.ipv4.ip_forward': '1',
  'net.ipv4.ip_unprivileged_port_start': '0',
  // Otherwise wireguard-go forbids fragmentation, and loses packets where ICMP is filtered.
  'net.ipv4.ip_no_pmtu_disc': '1',
  // A refusal of UDP is an ICMP message.
  'net.ipv4.icmp_ratelimit': '0',
  // The rules check sources. ARP is answered only on the network that has the address.
  ...onAllInterfaces('ipv4', {
    rp_filter: '0',
    send_redirects: '0',
    accept_redirects: '0',
    arp_ignore: '1',
    arp_announce: '2',
  }),
  // A repeated SYN then counts as a new connection, and can go to another backend.
  'net.netfilter.nf_conntrack_tcp_timeout_syn_sent': '1',
  // A packet that counts as invalid is not translated.
  'net.netfilter.nf_conntrack_tcp_be_liberal': '1',
  // All local clients share the router's ports, so free one when the backend does.
  'net.netfilter.nf_conntrack_tcp_timeout_time_wait': '60',
  // The `used-addresses` script relies on this, and older kernels have another default.
  'net.netfilter.nf_conntrack_udp_timeout_stream': '120',
}

const IPV6_SYSCTLS = onAllInterfaces('ipv6', {
  disable_ipv6: '0',
  forwarding: '1',
  proxy_ndp: '1',
  accept_dad: '0',
})

const TUN_DEVICE = '/dev/net/tun'

export const routerContainerConfig = (
  { image, uplink, labels }: RouterSpec,
  { tun, ipv6 }: HostFeatures,
): ContainerCreate =>
  helperConfig({
    Image: image,
    User: '0:0',
    Entrypoint: [`${ROUTER_SCRIPTS}/start`],
    Cmd: [],
    Env: [`UPLINK_GATEWAY=${uplink.gateway}`],
    Labels: { ...labels, [ROUTER_VERSION_LABEL]: ROUTER_VERSION },
    // It has nothing to finish.
    StopSignal: 'SIGKILL',
    HostConfig: {
      NetworkMode: uplink.network,
      RestartPolicy: { Name: 'always' },
      // NET_RAW announces addresses. The last two start Unbound as its own user.
      CapAdd: ['NET_ADMIN', 'NET_RAW', 'SETUID', 'SETGID'],
      Sysctls: { ...SYSCTLS, ...(ipv6 && IPV6_SYSCTLS) },
      Devices: tun
        ? [{ PathOnHost: TUN_DEVICE, PathInContainer: TUN_DEVICE, CgroupPermissions: 'rw' }]
        : [],
      Tmpfs: { '/run': 'exec,mode=755' },
      LogConfig: { Type: 'json-file', Config: { 'max-size': '256k', 'max-file': '1' } },
    },
    NetworkingConfig: {
      EndpointsConfig: { [uplink.network]: { IPAMConfig: { IPv4Address: uplink.address } } },
    },
  })

/** Where Unbound sends outside names, in the router's own network. */
export const DNS_FORWARDER = { server: '127.0.0.1', port: 5300 }
