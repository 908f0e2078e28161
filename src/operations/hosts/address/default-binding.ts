// A host confirms the value of `cluster_bind`, but reports nothing once it is unset. So the command looks.

import * as v from 'valibot'
import type { HostClient } from '../../../connect/api/host-client.ts'
import { isHostReachable } from '../../../connect/engine/host-engines.ts'
import { requireHostNode } from '../../../connect/nodes/find-host.ts'
import { readNodeFile } from '../../../connect/nodes/nodes.ts'
import { hasClusterBind } from '../../../network/advertise/host-address/address-files.ts'
import { ADDRESS_CAPABILITY } from '../../../spec/service/capabilities.ts'
import { hasCapability } from '../check-capabilities.ts'
import {
  type AddressedHost,
  engineOf,
  listAddressedHosts,
  readListeners,
} from './host-addresses.ts'

const BootSchema = v.pipe(
  v.string(),
  v.parseJson(),
  v.object(v.entriesFromList(['ports_at', 'bind_ip', 'address_inputs'], v.optional(v.string()))),
)

/** The names of the hosts that are up, and whose ports do not yet listen where they do by default. */
export const listRebindingHosts = async (client: HostClient): Promise<string[]> => {
  const hosts = (await listAddressedHosts(client)).filter(
    (host) => isHostReachable(host) && hasCapability(host, ADDRESS_CAPABILITY),
  )
  // A host does not answer while its agent restarts.
  const settled = await Promise.all(hosts.map((host) => isSettled(client, host).catch(() => false)))
  return hosts.filter((_, index) => !settled[index]).map(({ name }) => name)
}

const isSettled = async (client: HostClient, host: AddressedHost): Promise<boolean> => {
  const docker = engineOf(client, host)
  const { Id, Config } = await requireHostNode(docker, host.name)
  if (Config.Env.some((entry) => /^SERFNODE_CLUSTER_BIND=./.test(entry))) return true
  const boot = v.parse(BootSchema, await readNodeFile(docker, Id, 'boot.json'))
  if (boot.ports_at === 'own') return true
  const { addresses, fixed } = await readListeners(docker, Id, host)
  if (hasClusterBind(boot.address_inputs)) return false
  return fixed.length > 0 || addresses.join() === (boot.bind_ip ?? 'all')
}
