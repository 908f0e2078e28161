import type { ContainerSummary } from '../docker/container-types.ts'
import { containerAddresses } from './node-places.ts'
import { RELAY_OF } from './relay-body.ts'

/**
 * Finds nodes of this engine by the address that they advertise, and gives their address on a network that
 * this node is on, too: there each port is itself. `self` is the container of this node, `hostAddress` where
 * others reach what this host publishes.
 */
export const createLocalAddressLookup = (
  running: readonly ContainerSummary[],
  self: string,
  hostAddress: string | undefined,
) => {
  const byId = new Map(running.map((one) => [one.Id, one]))
  const own = byId.get(self)?.NetworkSettings.Networks ?? {}
  const ids = new Map<string, string>()
  for (const one of running) {
    const id = one.Labels[RELAY_OF] ?? one.Id
    if (id === one.Id) for (const address of containerAddresses(one)) ids.set(address, id)
    for (const { Type, PublicPort } of one.Ports) {
      if (Type === 'udp' && PublicPort !== undefined && hostAddress !== undefined) {
        ids.set(`${hostAddress}:${PublicPort}`, id)
      }
    }
  }
  return ({ addr, port }: { addr: string; port: number }): string | undefined => {
    const found = byId.get(ids.get(`${addr}:${port}`) ?? ids.get(addr) ?? '')
    const networks = found?.NetworkSettings.Networks ?? {}
    const shared = Object.keys(own).find(
      (name) => own[name]?.IPAddress && networks[name]?.IPAddress,
    )
    return shared === undefined ? undefined : networks[shared]?.IPAddress
  }
}
