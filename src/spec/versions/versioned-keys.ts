// Since which version hosts understand a key. An older host would ignore the key and run the project
// wrongly, so `up` refuses it while such a host is a member. A new key needs one entry here.
import { isCopyUseless } from '../container/file-targets.ts'
import type { Route } from '../ingress/routes.ts'
import { hasReceivers } from '../service/policies.ts'
import type { ProjectSettings } from '../service/project-settings.ts'
import { isSystemSpec, runsAtUp, type ServiceSpec } from '../service/service-spec.ts'

export type VersionedKey = {
  /** What the user wrote, for messages: `post_start`. */
  key: string
  since: string
  /** Whether a service uses the key. Its replicas then stay off older hosts that join later. */
  inService?(spec: ServiceSpec): unknown
  inRoute?(route: Route): unknown
  inProject?(settings: ProjectSettings): unknown
}

/** By capability: the name that hosts advertise and specs store, which never changes. Add at the end. */
// biome-ignore format: one line for each key
export const VERSIONED_KEYS = {
  outcomes: { key: 'create or up --no-start', since: '1.1.0', inService: (spec) => spec.no_start },
  networks: { key: 'Compose networks', since: '1.1.0', inService: (spec) => spec.networking },
  handlers: { key: 'x-serfnode.handlers', since: '1.1.0', inProject: ({ handlers }) => handlers.length },
  alerts: { key: 'x-serfnode.alerts', since: '1.1.0', inProject: ({ alerts }) => hasReceivers(alerts) },
  schedules: { key: 'x-serfnode.schedule', since: '1.1.0', inService: (spec) => spec.schedule },
  autoscale: { key: 'x-serfnode.autoscale', since: '1.1.0', inService: (spec) => spec.autoscale },
  custody: { key: 'moving or copying volumes', since: '1.1.0', inService: (spec) => spec.standby },
  ingress: { key: 'x-serfnode.ingress', since: '1.9.4', inService: isSystemSpec, inProject: (settings) => handlesIngress(settings) },
  templates: { key: 'x-serfnode.templates', since: '1.1.0', inService: (spec) => spec.templates },
  api: { key: 'x-serfnode.api', since: '1.1.0', inService: (spec) => spec.uses_api },
  hooks: { key: 'pre_start, post_start or pre_stop', since: '1.1.0', inService: (spec) => spec.hooks },
  'file-mounts': { key: 'a config or secret with read_only, or below a tmpfs or read-only mount', since: '1.1.0', inService: (spec) => mountsFiles(spec) },
  'project-files': { key: 'copies of mounted files', since: '1.9.4', inService: (spec) => spec.paths?.some(({ copy, lacking }) => copy ?? lacking) },
  'image-mounts': { key: 'a mount of type image', since: '1.1.0', inService: (spec) => spec.host.Mounts?.some(({ Type }) => Type === 'image') },
  'volume-relabel': { key: 'an SELinux label on a named volume', since: '1.1.0', inService: (spec) => spec.host.Mounts?.some(({ Relabel }) => Relabel !== undefined) },
  jobs: { key: 'service_completed_successfully', since: '1.1.0', inService: (spec) => involvesJob(spec) },
  'optional-dependencies': { key: 'depends_on with required: false', since: '1.1.0', inService: (spec) => spec.needs.some(({ required }) => required === false) },
  'restart-unhealthy': { key: 'x-serfnode.restart_unhealthy', since: '1.1.0', inService: (spec) => spec.restart_unhealthy !== undefined },
  'replace-timeout': { key: 'up --timeout', since: '1.1.0', inService: (spec) => spec.replace_timeout !== undefined },
  'acme-resolvers': { key: 'x-serfnode.acme_dns.resolvers', since: '1.11.0', inProject: ({ ingress }) => ingress?.acme_dns?.resolvers?.length },
  members: { key: 'x-serfnode.members', since: '1.13.0', inService: (spec) => spec.members },
  primary: { key: 'x-serfnode.primary', since: '1.13.0', inService: (spec) => spec.primary },
  'short-failover': { key: 'failover.after below 2m', since: '1.13.0', inService: (spec) => failsOverEarly(spec) },
  'outage-page': { key: 'outage_page in a route', since: '1.15.0', inRoute: (route) => route.outage_page },
  sticky: { key: 'sticky in a route', since: '1.15.0', inRoute: (route) => route.sticky },
  'access-log': { key: 'access_log in a route', since: '1.15.0', inRoute: (route) => route.access_log },
  'response-rules': { key: 'hsts, response_headers or compress in a route', since: '1.15.0', inRoute: (route) => route.hsts || route.response_headers || route.compress },
  'app-protocol': { key: 'protocol in a route', since: '1.15.0', inRoute: (route) => route.protocol },
  'proxy-settings': { key: 'default_certificate, or a service in trusted_proxies', since: '1.15.0' },
  backup: { key: 'x-serfnode.backup', since: '1.16.0', inService: (spec) => spec.schedule?.backup },
  'image-cleanup': { key: 'image_cleanup', since: '1.16.0' },
  'scratch-copies': { key: 'backup restore', since: '1.19.0' },
  'reachable-from': { key: 'x-serfnode.reachable_from', since: '1.20.0', inService: (spec) => spec.reachable_from?.length },
} as const satisfies Record<string, VersionedKey>

export type Capability = keyof typeof VERSIONED_KEYS

/** A version that has introduced a key. */
export type KeyVersion = (typeof VERSIONED_KEYS)[Capability]['since']

export const listVersionedKeys = (): [string, VersionedKey & { since: KeyVersion }][] =>
  Object.entries(VERSIONED_KEYS)

/** An older host would run none of the project's handlers, because it does not know this event. */
const handlesIngress = ({ handlers }: ProjectSettings): boolean =>
  handlers.some(({ events }) => events.includes('ingress-changed'))

/** An older host in a minority has no kill deadline, so it could still write when the copy takes over. */
const failsOverEarly = ({ standby }: ServiceSpec): boolean =>
  standby?.failover !== undefined && standby.failover.after < 120_000

const mountsFiles = ({ host, files }: ServiceSpec): boolean =>
  files.some(({ path }) => isCopyUseless(host, path))

const involvesJob = (spec: ServiceSpec): boolean =>
  runsAtUp(spec) ||
  spec.needs.some(({ condition }) => condition === 'service_completed_successfully')
