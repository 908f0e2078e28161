// The names that roles and services have in Consul's API and DNS.

export const CONSUL_ZONE = 'consul'

/** In DNS, Consul would read what comes before a dot as a tag. */
export const toConsulName = (name: string): string => name.replace(/[^\w-]/g, '-')

/** `shop-web`. */
export const consulServiceName = ({ project, name }: { project: string; name: string }): string =>
  toConsulName(`${project}-${name}`)

export const consulDnsName = (name: string): string =>
  `${name}.service.${CONSUL_ZONE}`.toLowerCase()
