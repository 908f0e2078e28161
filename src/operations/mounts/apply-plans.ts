// Puts the decisions about a service's mounts into its definition and its spec.
import { stableHash } from '../../lib/hash.ts'
import type { ComposeService } from '../../spec/compose/model.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import type { MountPlan } from './path-facts.ts'

/** The service with the sources that its mounts have on the hosts. */
export const withSources = (
  service: ComposeService,
  plans: readonly MountPlan[],
): ComposeService => ({
  ...service,
  volumes: service.volumes?.map((volume) => {
    const plan = plans.find(({ mount }) => mount.target === volume.target)
    return plan ? { ...volume, source: plan.result.source } : volume
  }),
})

/**
 * A path with a copy ties the service to no host. Its content counts towards the version only if no
 * host mounts the path itself, since an edit there needs no new container.
 */
export const withPaths = (spec: ServiceSpec, plans: readonly MountPlan[]): ServiceSpec => {
  const paths = [...new Map(plans.map(({ result }) => [result.source, result])).values()]
  const copied = paths.filter(({ copy }) => copy)
  const versioned = copied.flatMap(({ copy, hosts }) => (hosts.length === 0 ? [copy] : []))
  const of_home = spec.placement.of_home.filter(
    (resource) => !copied.some(({ source }) => resource === `path ${source}`),
  )
  return {
    ...spec,
    paths,
    placement: { ...spec.placement, of_home },
    ...(versioned.length > 0 && { version: stableHash([spec.version, versioned]) }),
  }
}
