// Asks the scheduler where a service would run, so that its new data folder is created there.
import { hasApiCode } from '../../connect/api/node-error.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import type { MountDeps } from './mount-deps.ts'
import { listAbsentHosts, type PathFacts, type PlacedMount, scanHere } from './path-facts.ts'

/** Empty if no host fits at present. From a laptop that is an error, unless the folder is known to be empty. */
export const placeFolder = async (
  mount: PlacedMount,
  spec: ServiceSpec,
  facts: PathFacts,
  { host }: MountDeps,
): Promise<string[]> => {
  if (facts.names.size === 1 && !mount.selectsHosts) return [facts.self]
  let refusal: unknown
  const place = async (hostId: string | undefined): Promise<string[]> => {
    const { of_home, constraints } = spec.placement
    const placement = {
      ...spec.placement,
      // A laptop's paths are on no host yet.
      of_home: of_home.filter((resource) => facts.isOnHost || !resource.startsWith('path ')),
      ...(hostId && {
        has_folder: false,
        constraints: [...constraints, { key: 'node.id', is: true, value: hostId }],
      }),
    }
    const body = { service: mount.service, spec: { ...spec, placement }, uses_local_path: false }
    try {
      return [(await host.post(`/v1/projects/${facts.project}/place`, body)).id]
    } catch (error) {
      if (!hasApiCode(error, 'conflict') && !hasApiCode(error, 'not-found')) throw error
      refusal = error
      return []
    }
  }
  const candidates = mount.isPerHost ? [...facts.hosts.keys()] : [undefined]
  const hosts = (await Promise.all(candidates.map(place))).flat()
  const mayHaveContent =
    scanHere(facts, mount.source).hasContent || listAbsentHosts(facts).length > 0
  if (hosts.length === 0 && !facts.isOnHost && mayHaveContent) throw refusal
  return hosts
}
