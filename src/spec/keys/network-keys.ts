import { dnsServer, extraHosts } from '../container/name-resolution.ts'
import { exposed, ports } from '../container/ports.ts'
import { link } from '../container/raw-child.ts'
import { listOf, located } from '../yaml/value-parser.ts'
import { convertExpose } from './conversions.ts'
import {
  type KeyTable,
  NOT_FOR_CHILDREN,
  partial,
  SERVICE_NAMESPACE,
  sharedService,
} from './key.ts'
import { text } from './value-parsers.ts'

export const SHARED_NETWORK = { hint: "children share their node's network" }

/** The keys about networks, ports and names. */
export const NETWORK_KEYS = {
  ports: {
    parser: (compose) => compose.ports,
    support: partial('a port is open on every host, and balanced over the replicas'),
    child: {
      parser: listOf(located(ports), { allowSingle: true }),
      description:
        'Ports to publish: `"8080:80"`, `"80"`, `"127.0.0.1:8080:80/udp"` or ranges of up to 100 ports; or maps with `target`, `published`, `protocol` and `host_ip`.',
    },
  },
  expose: {
    parser: (compose) => compose.expose,
    convert: convertExpose,
    child: {
      parser: listOf(located(exposed), { allowSingle: true }),
      description:
        'Ports that the child listens on but that are not published on the host: `"80"`, `"53/udp"`.',
    },
  },
  links: {
    parser: (compose) => compose.strings,
    child: {
      parser: listOf(located(link), { allowSingle: true }),
      description:
        '`sibling` or `sibling:alias`: a host name for another child of this node. It takes precedence over a role of the same name.',
    },
  },
  external_links: {
    parser: (compose) => compose.strings,
    child: NOT_FOR_CHILDREN,
  },
  extra_hosts: {
    parser: (compose) => compose.extraHosts,
    convert: (hosts) => ({ host: { ExtraHosts: hosts.map((host) => host.replace('=', ':')) } }),
    child: {
      parser: extraHosts,
      description:
        'Additional entries for the hosts file: `[printer=10.0.0.9, "host.docker.internal=host-gateway"]`, or a map. They apply to all children of the node.',
    },
  },
  dns: {
    parser: (compose) => compose.strings,
    convert: (servers) => ({ host: { Dns: [...servers] } }),
    child: {
      parser: listOf(dnsServer, { allowSingle: true }),
      description:
        'DNS servers for names outside the cluster. They apply to all children of the node.',
    },
  },
  dns_opt: {
    parser: (compose) => compose.strings,
    convert: (options) => ({ host: { DnsOptions: [...options] } }),
    child: SHARED_NETWORK,
  },
  dns_search: {
    parser: (compose) => compose.strings,
    convert: (domains) => ({ host: { DnsSearch: [...domains] } }),
    child: SHARED_NETWORK,
  },
  hostname: {
    parser: text,
    convert: (Hostname) => ({ config: { Hostname } }),
    child: {
      hint: `${SHARED_NETWORK.hint}, including its hostname: pass --hostname to the docker run of the node`,
    },
  },
  domainname: {
    parser: text,
    convert: (Domainname) => ({ config: { Domainname } }),
    child: SHARED_NETWORK,
  },
  mac_address: {
    parser: text,
    convert: (MacAddress) => ({ config: { MacAddress } }),
    child: SHARED_NETWORK,
  },
  network_mode: {
    parser: text,
    convert: (NetworkMode) => (sharedService(NetworkMode) ? {} : { host: { NetworkMode } }),
    support: SERVICE_NAMESPACE,
    child: SHARED_NETWORK,
  },
  networks: {
    parser: (compose) => compose.networks,
    support: partial(
      'a fixed address needs a service with one replica, and keeps it on the host where `up` ran',
    ),
    child: SHARED_NETWORK,
  },
} satisfies Partial<KeyTable>
