// A host advertises each capability as an engine label, and a spec stores each one that it needs as a
// placement constraint on that label. Every version evaluates constraints, so an old host that
// joins later stays away.
import { VERSION } from '../../lib/version.ts'
import type { PlacementConstraint, ServiceSpec } from '../service/service-spec.ts'
import { VERSION_LABEL } from './version-floor.ts'
import {
  type Capability,
  listVersionedKeys,
  OTHER_CAPABILITIES,
  VERSIONED_KEYS,
} from './versioned-keys.ts'

const LABEL_PREFIX = 'io.serfnode.capability.'
const CONSTRAINT_PREFIX = `engine.labels.${LABEL_PREFIX}`

export const capabilityLabel = (name: string): string => `${LABEL_PREFIX}${name}`

/** The engine labels by which a host advertises its version and its capabilities. */
export const capabilityLabels = (): Record<string, string> =>
  Object.fromEntries([
    [VERSION_LABEL, VERSION],
    ...[...Object.keys(VERSIONED_KEYS), ...OTHER_CAPABILITIES].map((name) => [
      capabilityLabel(name),
      'true',
    ]),
  ])

export const advertisedCapabilities = (engineLabels: Readonly<Record<string, string>>): string[] =>
  Object.keys(engineLabels).flatMap((label) => stripPrefix(label, LABEL_PREFIX) ?? [])

/** Of a host's record, or of its view. */
export const lacksCapability = (
  host: { engineLabels: Record<string, string> } | { capabilities?: readonly string[] | undefined },
  name: string,
): boolean =>
  'engineLabels' in host
    ? !(capabilityLabel(name) in host.engineLabels)
    : !host.capabilities?.includes(name)

/** Adds a constraint for each capability that the spec needs and lacks, or `only` for that one. */
export const withCapabilityConstraints = (spec: ServiceSpec, only?: Capability): ServiceSpec => {
  const present = spec.placement.constraints.map(constraintCapability)
  const needed = listVersionedKeys()
    .filter(([name]) => name === (only ?? name) && !present.includes(name))
    .filter(([, { inService }]) => inService?.(spec))
    .map(([name]) => ({ key: `${CONSTRAINT_PREFIX}${name}`, is: true, value: 'true' }))
  const constraints = [...spec.placement.constraints, ...needed]
  return { ...spec, placement: { ...spec.placement, constraints } }
}

/** Undefined for a constraint that the user wrote. */
export const constraintCapability = ({ key }: PlacementConstraint): string | undefined =>
  stripPrefix(key, CONSTRAINT_PREFIX)

/** The Compose file says on which hosts the service runs. */
export const selectsHosts = ({ placement }: ServiceSpec): boolean =>
  placement.is_global ||
  placement.constraints.some(
    (constraint) => !constraintCapability(constraint) && /labels|hostname|id$/.test(constraint.key),
  )

/** The name itself for a capability of a newer version. */
export const describeCapability = (name: string): string =>
  listVersionedKeys().find(([capability]) => capability === name)?.[1].key ?? name

const stripPrefix = (text: string, prefix: string): string | undefined =>
  text.startsWith(prefix) ? text.slice(prefix.length) : undefined
