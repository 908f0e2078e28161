import { constraintCapability } from '../versions/capabilities.ts'
import type { ServiceSpec } from './service-spec.ts'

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

export const requiredCapabilities = ({ placement }: ServiceSpec): string[] =>
  placement.constraints.flatMap((constraint) => constraintCapability(constraint) ?? [])
