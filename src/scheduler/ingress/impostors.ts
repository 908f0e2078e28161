// The proxy knows a service of `trusted_proxies` by its address, which a neighbor with raw sockets can take. Pure.

import { routedAttachments } from '../../spec/service/networking.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import type { ClusterState } from '../state.ts'

const mayForgeAddress = ({ host: { Privileged, CapAdd, CapDrop } }: ServiceSpec): boolean => {
  const has = (list: readonly string[] | null | undefined, names: RegExp) =>
    list?.some((name) => names.test(name)) === true
  return (
    Privileged === true ||
    has(CapAdd, /^(CAP_)?(ALL|NET_RAW|NET_ADMIN)$/i) ||
    !has(CapDrop, /^(CAP_)?(ALL|NET_RAW)$/i)
  )
}

/** Why the trust is not safe. `specs` are by service key, and `isConcerned` selects the services of a command. */
export const findImpostor = (
  trusted: readonly string[],
  specs: ReadonlyMap<string, ServiceSpec>,
  isConcerned: (key: string) => boolean = () => true,
): string | undefined => {
  const listNetworks = (spec: ServiceSpec | undefined): string[] =>
    routedAttachments(spec?.networking).flatMap(({ network }) =>
      network.internal ? [] : network.name,
    )
  for (const key of trusted)
    for (const [other, spec] of specs) {
      if (trusted.includes(other) || spec.one_off_of || ![key, other].some(isConcerned)) continue
      const shared = listNetworks(spec).find((name) => listNetworks(specs.get(key)).includes(name))
      if (shared && mayForgeAddress(spec))
        return `${other} could pose as the trusted proxy ${key} on the network ${shared}; give ${key} a network of its own, or ${other} cap_drop: [NET_RAW]`
    }
  return undefined
}

export const listDeployedSpecs = ({ services }: Pick<ClusterState, 'services'>) =>
  [...services].flatMap(([key, { spec, deleting }]) => (deleting ? [] : [[key, spec] as const]))
