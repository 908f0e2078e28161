// What the flags of `up` change in the specs that the Compose file describes. Pure.

import { CommandError } from '../../lib/command-error.ts'
import { stableHash } from '../../lib/hash.ts'
import { findScalingObstacle, type ServiceSpec } from '../../spec/service/service-spec.ts'
import { parseScale, type UpOptions } from './options.ts'

export type Specs = Readonly<Record<string, ServiceSpec>>

/** Whether the flags replace the containers of this service even if it has not changed. */
export const isForced = (name: string, options: UpOptions): boolean => {
  const { services, forceRecreate, renewAnonVolumes, alwaysRecreateDeps } = options
  const isNamed = services.length === 0 || services.includes(name)
  return Boolean(isNamed ? forceRecreate || renewAnonVolumes : alwaysRecreateDeps)
}

/** `nonce` makes the version of a forced recreation a new one. The `outdated` services are forced too. */
export const adjustSpec = (
  name: string,
  spec: ServiceSpec,
  options: UpOptions,
  nonce: string,
  outdated: readonly string[] = [],
): ServiceSpec => ({
  ...spec,
  replicas: replicaCount(name, spec, options),
  ...((isForced(name, options) || outdated.includes(name)) && {
    version: stableHash([spec.version, nonce]),
    config_hash: spec.version,
  }),
  ...(options.timeout !== undefined && { replace_timeout: options.timeout }),
  ...(options.replacesAtOnce && !spec.members && { replaces_at_once: true }),
  ...(options.allowOutage && spec.members && { members: { ...spec.members, allows_outage: true } }),
  ...(options.start === false && { no_start: true }),
})

const replicaCount = (name: string, spec: ServiceSpec, { scale = [] }: UpOptions): number => {
  const count = new Map(scale.map(parseScale)).get(name)
  if (count === undefined) return spec.replicas
  const obstacle = findScalingObstacle(spec)
  if (obstacle && (count > 1 || spec.placement.is_global))
    throw new CommandError('conflict', `${name} cannot be scaled, because it has ${obstacle}`)
  return count
}

/** `--no-deps`: a service waits only for those that are started with it, or are ready anyway. */
export const withoutIdleDependencies = (specs: Specs, ready: readonly string[]): Specs =>
  Object.fromEntries(
    Object.entries(specs).map(([name, spec]) => {
      const needs = spec.needs.filter(
        ({ service }) => Object.hasOwn(specs, service) || ready.includes(service),
      )
      return [name, { ...spec, needs }]
    }),
  )
