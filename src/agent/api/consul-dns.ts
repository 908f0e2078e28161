import type { ModelSources } from '../../cluster/catalog/consul/models.ts'
import { createConsulZone } from '../../network/dns/consul-zone.ts'
import { runResponder } from '../../network/dns/responder.ts'
import { DNS_ADDRESS } from '../../network/dns/servers.ts'
import { CONSUL_DNS_PORT } from '../../spec/settings/api-ports.ts'

/** Serves the zone `consul` on Consul's port, to which the node's dnsmasq passes its names. */
export const serveConsulDns = async (
  api: ModelSources & { isCatalogComplete(): boolean },
  signal: AbortSignal,
): Promise<void> => {
  const zone = createConsulZone(api)
  await runResponder({
    host: DNS_ADDRESS,
    port: CONSUL_DNS_PORT,
    zone: () => (api.isCatalogComplete() ? zone() : undefined),
    signal,
  })
}
