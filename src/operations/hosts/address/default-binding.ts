// A host confirms the value of `cluster_bind`, but reports nothing once it is unset. So the command looks.

import * as v from 'valibot'
import type { HostClient } from '../../../connect/api/host-client.ts'
import { isHostReachable } from '../../../connect/engine/host-engines.ts'
import { requireHostNode } from '../../../connect/nodes/find-host.ts'
import { readNodeFile } from '../../../connect/nodes/nodes.ts'
import type { Docker } from '../../../drivers/docker/client.ts'
import { judgeBinding } from '../../../network/advertise/cluster-listeners.ts'
import { hasClusterBind } from '../../../network/advertise/host-address/address-files.ts'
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

/** Returns a function that names the live hosts whose ports were not yet seen where they are by default. */
export const watchDefaultBinding = (client: HostClient): (() => Promise<string[]>) => {
  const engines = new Map<string, Docker>()
  const settled = new Set<string>()
  const check = async (host: AddressedHost): Promise<void> => {
    const docker = engines.get(host.id) ?? engineOf(client, host)
    engines.set(host.id, docker)
    // A host does not answer while its agent restarts.
    if (await isSettled(docker, host).catch(() => false)) settled.add(host.id)
  }
  const isOpen = (host: AddressedHost): boolean => !settled.has(host.id) && isHostReachable(host)
  return async () => {
    const hosts = await listAddressedHosts(client)
    await Promise.all(hosts.filter(isOpen).map(check))
    return hosts.filter(isOpen).map(({ name }) => name)
  }
}

const isSettled = async (docker: Docker, host: AddressedHost): Promise<boolean> => {
  const { Id, Config } = await requireHostNode(docker, host.name)
  if (Config.Env.some((entry) => /^SERFNODE_CLUSTER_BIND=./.test(entry))) return true
  const boot = v.parse(BootSchema, await readNodeFile(docker, Id, 'boot.json'))
  if (boot.ports_at === 'own') return true
  // The agent has yet to restart without the setting.
  if (hasClusterBind(boot.address_inputs)) return false
  return judgeBinding(await readListeners(docker, Id, host), boot.bind_ip) !== 'pending'
}
