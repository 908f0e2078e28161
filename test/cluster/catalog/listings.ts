import type {
  CatalogHost,
  CatalogReplica,
  CatalogService,
  ReplicaListing,
} from '../../../src/cluster/catalog/replicas/schema.ts'
import { listedMember } from './random.ts'

/** The host `hN`, whose node is `listedMember(N)`. */
export const catalogHost = (n: number, change: Partial<CatalogHost> = {}): CatalogHost => ({
  id: `id${n}`,
  name: `h${n}`,
  member: listedMember(n).name,
  state: 'up',
  address: `192.168.0.${n}`,
  proxy_port: 7840,
  ...change,
})

export const catalogService = (
  id: string,
  change: Partial<CatalogService> = {},
): CatalogService => {
  const [project = '', name = ''] = id.split('/')
  return {
    id,
    project,
    name,
    wanted: 1,
    aliases: [],
    networks: [`${project}_default`],
    exported: true,
    ports: [{ number: 80, protocol: 'tcp' }],
    labels: {},
    ...change,
  }
}

/** Replica N runs on host N. */
export const catalogReplica = (
  id: string,
  change: Partial<CatalogReplica> = {},
): CatalogReplica => {
  const [project, name, instance = ''] = id.split('/')
  return {
    id,
    service: `${project}/${name}`,
    number: Number(instance),
    instance,
    host: `id${instance}`,
    health: 'ready',
    run: 'aaaa.0',
    since: 1_000,
    addresses: { [`${project}_default`]: `10.208.0.${instance}` },
    ...change,
  }
}

/** Two replicas of `web`, and a `db` that is only on an internal network. */
export const shopListing = (change: Partial<ReplicaListing> = {}): ReplicaListing => ({
  hosts: [catalogHost(1), catalogHost(2)],
  services: [
    catalogService('shop/db', {
      exported: false,
      networks: ['shop_back'],
      ports: [{ number: 5432, protocol: 'tcp' }],
    }),
    catalogService('shop/web', {
      wanted: 2,
      labels: { 'traefik.enable': 'true', public: '' },
      ports: [
        { number: 80, protocol: 'tcp', published: 8080 },
        { number: 9090, protocol: 'tcp' },
      ],
    }),
  ],
  replicas: [
    catalogReplica('shop/db/1', { addresses: { shop_back: '10.208.8.1' } }),
    catalogReplica('shop/web/1'),
    catalogReplica('shop/web/2'),
  ],
  ...change,
})

export const withReplica = (
  listing: ReplicaListing,
  id: string,
  change: Partial<CatalogReplica>,
): ReplicaListing => ({
  ...listing,
  replicas: listing.replicas.map((replica) =>
    replica.id === id ? { ...replica, ...change } : replica,
  ),
})
