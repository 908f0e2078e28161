// A host of an older release ignores the fields of a spec that it does not know, and would run the
// service wrongly. Hosts therefore advertise capabilities, and a spec lists those that it needs.
//
// A capability is stored as an engine label of the host, and a need as a placement constraint on
// that label. Every release evaluates those, so even an old host that joins later stays away.
import { isCopyUseless } from '../container/file-targets.ts'
import {
  isSystemSpec,
  type PlacementConstraint,
  runsAtUp,
  type ServiceSpec,
} from './service-spec.ts'

type Capability = {
  /** What the user wrote, for messages: `post_start`. */
  feature: string
  isNeededBy(spec: ServiceSpec): boolean
}

/** The host keeps a replica stopped without its container, and takes requests for replicas. */
export const OUTCOMES_CAPABILITY = 'outcomes'

/** The host runs Compose networks. Without it, a host has only the legacy network. */
export const NETWORKS_CAPABILITY = 'networks'

/** The host keeps out those that `serfnode host rm` has removed. */
export const REMOVAL_CAPABILITY = 'removal'

/** The host keeps a history of releases, and can preview an `up`. */
export const RELEASES_CAPABILITY = 'releases'

/** The host records each deploy with its git commit, and rolls back several services in one edit. */
export const DEPLOYS_CAPABILITY = 'deploys'

/** The host records which image each name was deployed as, and takes logins for pulls. */
export const IMAGES_CAPABILITY = 'images'

/** The host heeds the rejections and the disk warnings of other hosts when it places replicas. */
export const HEALTH_CAPABILITY = 'host-health'

/** The host prefers, for a failover, the hosts that have the image. */
export const IMAGE_LOCALITY_CAPABILITY = 'image-locality'

/** The host runs the handlers of projects. */
export const HANDLERS_CAPABILITY = 'handlers'

/** The host applies what `serfnode host set` has stored. */
export const SETTINGS_CAPABILITY = 'settings'

/** The host sends alerts and heartbeats. */
export const ALERTS_CAPABILITY = 'alerts'

export const SCHEDULES_CAPABILITY = 'schedules'

export const AUTOSCALE_CAPABILITY = 'autoscale'

/** The host moves and copies volumes, and starts nothing on one that was handed over. */
export const CUSTODY_CAPABILITY = 'custody'

/** The host keeps the protection of a volume apart from its services, and restores volumes as a set. */
export const RECOVERY_CAPABILITY = 'recovery'

/** The host turns folders into volumes, and deploys nothing on a folder that has become one. */
export const CONVERSION_CAPABILITY = 'conversion'

/** The host stops and restarts its replicas on request, and records the queue of a rollback. */
export const LIFECYCLE_CAPABILITY = 'lifecycle'

/** The host takes the address that `serfnode host address` chooses, and applies `cluster_bind`. */
export const ADDRESS_CAPABILITY = 'address'

/** The host fetches and mounts copies of project files, and heeds which hosts lack a path. */
export const PROJECT_FILES_CAPABILITY = 'project-files'

/** The host tells its version, and waits for a host that has announced the replacement of its node. */
export const UPGRADE_CAPABILITY = 'upgrade'

/** The host confirms that its router has dropped a draining container. */
export const DRAINS_CAPABILITY = 'drains'

/** The host runs the proxy for `x-serfnode.ingress`, and orders certificates. */
export const INGRESS_CAPABILITY = 'ingress'

/** The host gives `acme_dns.resolvers` to lego. */
export const RESOLVERS_CAPABILITY = 'acme-resolvers'

/** The host knows the setting `missing_variables`. */
export const VARIABLES_CAPABILITY = 'missing-variables'

/** The engine label in a host's record with its version of Serfnode. */
export const VERSION_LABEL = 'io.serfnode.version'

/**
 * A host with this label is having its node replaced, and is waited for until the time in the value.
 * It is a label because the node of any version can set one.
 */
export const UPGRADE_LABEL = 'io.serfnode.upgrading-until'
export const UPGRADE_GRACE_MS = 300_000

/** 0 without the label. A time far ahead comes from a wrong clock, and must not prevent failovers. */
export const remainingUpgradeMs = (
  labels: Readonly<Record<string, string>> | undefined,
  unixMs: number,
): number => {
  const remainingMs = Date.parse(labels?.[UPGRADE_LABEL] ?? '') - unixMs
  return remainingMs > 0 && remainingMs <= 2 * UPGRADE_GRACE_MS ? remainingMs : 0
}

/** The names are stored and sent to other hosts. Add an entry for each feature that hosts must understand. */
const CAPABILITIES: Readonly<Record<string, Capability>> = {
  [OUTCOMES_CAPABILITY]: {
    feature: 'create or up --no-start',
    isNeededBy: (spec) => spec.no_start === true,
  },
  [NETWORKS_CAPABILITY]: {
    feature: 'Compose networks',
    isNeededBy: (spec) => spec.networking !== undefined,
  },
  [REMOVAL_CAPABILITY]: { feature: 'shutting out a removed host', isNeededBy: () => false },
  [RELEASES_CAPABILITY]: { feature: 'the history of releases', isNeededBy: () => false },
  [DEPLOYS_CAPABILITY]: { feature: 'the history of deploys', isNeededBy: () => false },
  [IMAGES_CAPABILITY]: { feature: 'image names that all hosts share', isNeededBy: () => false },
  [HEALTH_CAPABILITY]: { feature: 'moving replicas off a failing host', isNeededBy: () => false },
  [IMAGE_LOCALITY_CAPABILITY]: { feature: 'failing over to an image', isNeededBy: () => false },
  [HANDLERS_CAPABILITY]: { feature: 'x-serfnode.handlers', isNeededBy: () => false },
  [SETTINGS_CAPABILITY]: { feature: 'serfnode host set', isNeededBy: () => false },
  [ALERTS_CAPABILITY]: { feature: 'x-serfnode.alerts', isNeededBy: () => false },
  [SCHEDULES_CAPABILITY]: {
    feature: 'x-serfnode.schedule',
    isNeededBy: (spec) => spec.schedule !== undefined,
  },
  [AUTOSCALE_CAPABILITY]: {
    feature: 'x-serfnode.autoscale',
    isNeededBy: (spec) => spec.autoscale !== undefined,
  },
  [CUSTODY_CAPABILITY]: {
    feature: 'moving or copying volumes',
    isNeededBy: (spec) => spec.standby !== undefined,
  },
  [RECOVERY_CAPABILITY]: { feature: 'copying or restoring on request', isNeededBy: () => false },
  [CONVERSION_CAPABILITY]: { feature: 'serfnode volume convert', isNeededBy: () => false },
  [LIFECYCLE_CAPABILITY]: { feature: 'stops and restarts by the host', isNeededBy: () => false },
  [ADDRESS_CAPABILITY]: { feature: 'choosing the address of a host', isNeededBy: () => false },
  [UPGRADE_CAPABILITY]: { feature: 'waiting for an upgrade', isNeededBy: () => false },
  [INGRESS_CAPABILITY]: { feature: 'x-serfnode.ingress', isNeededBy: isSystemSpec },
  [RESOLVERS_CAPABILITY]: { feature: 'x-serfnode.acme_dns.resolvers', isNeededBy: () => false },
  [DRAINS_CAPABILITY]: { feature: 'confirming a drain', isNeededBy: () => false },
  [VARIABLES_CAPABILITY]: { feature: 'missing_variables', isNeededBy: () => false },
  templates: {
    feature: 'x-serfnode.templates',
    isNeededBy: (spec) => spec.templates !== undefined,
  },
  api: { feature: 'x-serfnode.api', isNeededBy: (spec) => spec.uses_api === true },
  hooks: {
    feature: 'pre_start, post_start or pre_stop',
    isNeededBy: (spec) => spec.hooks !== undefined,
  },
  'file-mounts': {
    feature: 'a config or secret with read_only, or below a tmpfs or read-only mount',
    isNeededBy: ({ host, files }) => files.some(({ path }) => isCopyUseless(host, path)),
  },
  [PROJECT_FILES_CAPABILITY]: {
    feature: 'copies of mounted files',
    isNeededBy: ({ paths = [] }) => paths.some(({ copy, lacking }) => copy ?? lacking),
  },
  'image-mounts': {
    feature: 'a mount of type image',
    isNeededBy: ({ host }) => (host.Mounts ?? []).some(({ Type }) => Type === 'image'),
  },
  'volume-relabel': {
    feature: 'an SELinux label on a named volume',
    isNeededBy: ({ host }) => (host.Mounts ?? []).some(({ Relabel }) => Relabel !== undefined),
  },
  jobs: {
    feature: 'service_completed_successfully',
    isNeededBy: (spec) =>
      runsAtUp(spec) ||
      spec.needs.some(({ condition }) => condition === 'service_completed_successfully'),
  },
  'optional-dependencies': {
    feature: 'depends_on with required: false',
    isNeededBy: ({ needs }) => needs.some(({ required }) => required === false),
  },
  'restart-unhealthy': {
    feature: 'x-serfnode.restart_unhealthy',
    isNeededBy: (spec) => spec.restart_unhealthy !== undefined,
  },
  'replace-timeout': {
    feature: 'up --timeout',
    isNeededBy: (spec) => spec.replace_timeout !== undefined,
  },
}

const LABEL_PREFIX = 'io.serfnode.capability.'
const CONSTRAINT_PREFIX = `engine.labels.${LABEL_PREFIX}`

/** The engine labels by which a host of this release advertises its capabilities. */
export const capabilityLabels = (): Record<string, string> =>
  Object.fromEntries(Object.keys(CAPABILITIES).map((name) => [`${LABEL_PREFIX}${name}`, 'true']))

export const advertisedCapabilities = (engineLabels: Readonly<Record<string, string>>): string[] =>
  Object.keys(engineLabels).flatMap((label) => stripPrefix(label, LABEL_PREFIX) ?? [])

/** Adds a constraint for each capability that the spec needs. */
export const withCapabilityConstraints = (spec: ServiceSpec): ServiceSpec => {
  const needed = Object.entries(CAPABILITIES)
    .filter(([, { isNeededBy }]) => isNeededBy(spec))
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

export const requiredCapabilities = ({ placement }: ServiceSpec): string[] =>
  placement.constraints.flatMap((constraint) => constraintCapability(constraint) ?? [])

/** The name itself for a capability of a newer release. */
export const describeCapability = (name: string): string => CAPABILITIES[name]?.feature ?? name

const stripPrefix = (text: string, prefix: string): string | undefined =>
  text.startsWith(prefix) ? text.slice(prefix.length) : undefined
