// The keys that a host must know to run a project. An older host would ignore such a key and run the
// project wrongly, so `up` refuses it while that host is a member. A new key needs one entry here.

import { isCopyUseless } from '../container/file-targets.ts'
import type { ProjectSettings } from '../service/project-settings.ts'
import { keptVolume } from '../service/replicated-volumes.ts'
import { isSystemSpec, runsAtUp, type ServiceSpec } from '../service/service-spec.ts'

export type VersionedKey = {
  /** What the user wrote, for messages: `post_start`. */
  key: string
  /** Whether a service uses the key. Its replicas then stay off older hosts that join later. */
  inService?(spec: ServiceSpec): unknown
  /** Whether the project's settings use it, which include its routes. */
  inProject?(settings: Partial<ProjectSettings>): unknown
}

/** By capability: the name that hosts advertise and specs store, which never changes. Add at the end. */
// biome-ignore format: one line for each key
export const VERSIONED_KEYS = {
  outcomes: { key: 'create or up --no-start', inService: (spec) => spec.no_start },
  networks: { key: 'Compose networks', inService: (spec) => spec.networking },
  schedules: { key: 'x-serfnode.schedule', inService: (spec) => spec.schedule },
  autoscale: { key: 'x-serfnode.autoscale', inService: (spec) => spec.autoscale },
  custody: { key: 'moving or copying volumes', inService: (spec) => spec.standby },
  ingress: { key: 'x-serfnode.ingress', inService: isSystemSpec },
  templates: { key: 'x-serfnode.templates', inService: (spec) => spec.templates },
  api: { key: 'x-serfnode.api', inService: (spec) => spec.uses_api },
  hooks: { key: 'pre_start, post_start or pre_stop', inService: (spec) => spec.hooks },
  'file-mounts': { key: 'a config or secret with read_only, or below a tmpfs or read-only mount', inService: (spec) => mountsFiles(spec) },
  'project-files': { key: 'copies of mounted files', inService: (spec) => spec.paths?.some(({ copy, lacking }) => copy ?? lacking) },
  'image-mounts': { key: 'a mount of type image', inService: (spec) => spec.host.Mounts?.some(({ Type }) => Type === 'image') },
  'volume-relabel': { key: 'an SELinux label on a named volume', inService: (spec) => spec.host.Mounts?.some(({ Relabel }) => Relabel !== undefined) },
  jobs: { key: 'service_completed_successfully', inService: (spec) => involvesJob(spec) },
  'optional-dependencies': { key: 'depends_on with required: false', inService: (spec) => spec.needs.some(({ required }) => required === false) },
  'restart-unhealthy': { key: 'x-serfnode.restart_unhealthy', inService: (spec) => spec.restart_unhealthy !== undefined },
  'replace-timeout': { key: 'up --timeout', inService: (spec) => spec.replace_timeout !== undefined },
  members: { key: 'x-serfnode.members', inService: (spec) => spec.members },
  primary: { key: 'x-serfnode.primary', inService: (spec) => spec.primary },
  'short-failover': { key: 'failover.after below 2m', inService: (spec) => failsOverEarly(spec) },
  backup: { key: 'x-serfnode.backup', inService: (spec) => spec.schedule?.backup },
  'reachable-from': { key: 'x-serfnode.reachable_from', inService: (spec) => spec.reachable_from?.length },
  replicated: { key: 'x-serfnode.replicated', inService: (spec) => spec.replicated ?? keptVolume(spec) },
} as const satisfies Record<string, VersionedKey>

export type Capability = keyof typeof VERSIONED_KEYS

/** Those that no spec stores. Hosts of 1.18.0 read them: without `recovery`, they delete all records of protection. */
// biome-ignore format: a list of words
export const OTHER_CAPABILITIES = [
  'handlers', 'alerts', 'removal', 'releases', 'images', 'host-health', 'settings', 'deploys', 'image-locality',
  'recovery', 'conversion', 'lifecycle', 'address', 'upgrade', 'drains', 'acme-resolvers', 'outage-page', 'sticky',
  'access-log', 'response-rules', 'app-protocol', 'proxy-settings', 'image-cleanup', 'missing-variables',
  'point-in-time',
]

export const listVersionedKeys = (): [string, VersionedKey][] => Object.entries(VERSIONED_KEYS)

/** An older host in a minority has no kill deadline, so it could still write when the copy takes over. */
const failsOverEarly = ({ standby }: ServiceSpec): boolean =>
  standby?.failover !== undefined && standby.failover.after < 120_000

const mountsFiles = ({ host, files }: ServiceSpec): boolean =>
  files.some(({ path }) => isCopyUseless(host, path))

const involvesJob = (spec: ServiceSpec): boolean =>
  runsAtUp(spec) ||
  spec.needs.some(({ condition }) => condition === 'service_completed_successfully')
