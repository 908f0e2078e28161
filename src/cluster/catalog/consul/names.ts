// The names that roles and services have in Consul's API and DNS.

export const CONSUL_ZONE = 'consul'
export const DATACENTER = 'dc1'

/** In DNS, Consul would read what comes before a dot as a tag. */
export const toConsulName = (name: string): string => name.replace(/[^\w-]/g, '-')

/** `shop-web`. */
export const consulServiceName = ({ project, name }: { project: string; name: string }): string =>
  toConsulName(`${project}-${name}`)

export const CONSUL_SUFFIXES = [CONSUL_ZONE, `${DATACENTER}.${CONSUL_ZONE}`]

export const consulDnsNames = (name: string): string[] =>
  CONSUL_SUFFIXES.map((suffix) => `${name}.service.${suffix}`.toLowerCase())

/** `0ad00015.addr`, the target of an SRV record whose instance has an address of its own. */
export const addressLabel = (ipv4: string): string =>
  `${Buffer.from(ipv4.split('.').map(Number)).toString('hex')}.addr`
