// The router's part of ../topology/hairpins.ts.
import type { RouterLayout } from './router-layout.ts'

/** Only the host has a gateway's address, and its port table has chosen the port. */
export const renderHairpins = ({ hairpins }: RouterLayout): { dnat: string[]; snat: string[] } => {
  if (!hairpins) return { dnat: [], snat: [] }
  const { backend, networks, kinds } = hairpins
  const pairs = `{ ${networks.map(({ gateway, router }) => `${gateway} . ${router}`).join(', ')} }`
  const ports = kinds.flatMap(({ source, ports }) => ports.map((port) => ({ ...port, source })))
  return {
    dnat: ports.map(
      ({ via, target }) =>
        `ip saddr . ip daddr ${pairs} tcp dport ${via} dnat ip to ${backend}:${target}`,
    ),
    snat: ports.map(
      ({ via, source }) =>
        `ip daddr ${backend} meta l4proto tcp ct original ip saddr . ct original ip daddr ${pairs} ct original proto-dst ${via} snat ip to ${source}`,
    ),
  }
}
