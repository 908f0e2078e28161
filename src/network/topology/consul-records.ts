// The SRV records of `NAME.service.consul` in replicas.
import {
  addressLabel,
  CONSUL_ZONE,
  consulDnsNames,
  consulServiceName,
  DATACENTER,
} from '../../cluster/catalog/consul/names.ts'
import type { DnsView } from '../router/router-config.ts'
import { selectBackends } from './select-endpoints.ts'
import { answersForService, findAttachment } from './services.ts'
import type { TopologyService } from './topology.ts'
import type { DnsClient } from './zone-names.ts'

/** For the services on a network of the client. */
export const findConsulLocations = (
  client: DnsClient,
  services: readonly TopologyService[],
): NonNullable<DnsView['locations']> =>
  services.flatMap((service) => {
    const shared = client.networks.find(({ name }) => findAttachment(service, name))
    const { firstPort: port } = service
    if (!shared || port === undefined) return []
    const name = consulServiceName(service)
    const names = [name, `_${name}._tcp`].flatMap(consulDnsNames)
    return selectBackends(service.endpoints.filter(answersForService)).flatMap(({ addresses }) => {
      const address = addresses[shared.name]?.ipv4
      if (address === undefined) return []
      return {
        names,
        port,
        target: `${addressLabel(address)}.${DATACENTER}.${CONSUL_ZONE}`,
        address,
      }
    })
  })
