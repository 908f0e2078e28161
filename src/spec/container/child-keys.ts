import type { ChildLink, ChildMount, ChildPort, ChildSettings, HealthCheck } from '../types.ts'
import {
  absolutePath,
  boolean,
  capability,
  cpuCount,
  duration,
  imageName,
  isHostName,
  matching,
  memoryLimit,
  oneOf,
  signal,
} from '../yaml/scalars.ts'
import {
  type FieldSpecs,
  Hint,
  type Located,
  listOf,
  located,
  scalar,
} from '../yaml/value-parser.ts'
import { commandParser } from './command.ts'
import { dependsOn, type RawDependency } from './depends-on.ts'
import { type EnvFileEntry, envFile } from './env-file-key.ts'
import { healthcheck } from './healthcheck.ts'
import { hostConfigKeys, type RawHostConfig } from './host-config-keys.ts'
import { type FileReference, fileReferences } from './injected-files.ts'
import { checkLabelName, checkVariableName, type KeyValueEntry, keyValues } from './key-values.ts'
import { exposed, ports } from './ports.ts'
import { restart, restartUnhealthy } from './restart.ts'
import { type RawTemplate, templates } from './templates.ts'
import { UNSUPPORTED_COMPOSE_KEYS } from './unsupported-keys.ts'
import { volume } from './volumes.ts'

/** A child as parsed. References to siblings and files are resolved once all children are known. */
export type RawChild = RawHostConfig & {
  configs: Located<Partial<FileReference>>[]
  secrets: Located<Partial<FileReference>>[]
  templates: Located<Partial<RawTemplate>>[]
  image: string
  pull: ChildSettings['pull']
  command: string[]
  entrypoint: string[]
  environment: KeyValueEntry[]
  env_file: Located<EnvFileEntry>[]
  volumes: Located<ChildMount>[]
  volumes_from: Located<string>[]
  ports: Located<ChildPort[]>[]
  expose: Located<ChildPort[]>[]
  links: Located<ChildLink>[]
  depends_on: Located<RawDependency>[]
  restart: ChildSettings['restart']
  healthcheck: HealthCheck
  restart_unhealthy: ChildSettings['restart_unhealthy']
  needs: Located<string>[]
  wants: string[]
  working_dir: string
  user: string
  privileged: boolean
  read_only: boolean
  init: boolean
  cap_add: string[]
  cap_drop: string[]
  tmpfs: [string, string][]
  labels: KeyValueEntry[]
  stop_signal: string
  stop_grace_period: number
  mem_limit: number
  cpus: number
}

export const CHILD_NAME = /^[a-zA-Z0-9][a-zA-Z0-9_.-]{0,62}$/

/**
 * An entry of `volumes_from`: a sibling, or `container:NAME` for another container on the engine.
 */
export const volumesFrom = matching(
  'the name of another child, or container:NAME',
  /^(?:container:)?[a-zA-Z0-9][a-zA-Z0-9_.-]{0,62}$/,
)

const ROLE = /^(?!\.{1,2}$)[!-.0-[\]-~](?:[ -.0-[\]-~]{0,62}[!-.0-[\]-~])?$/
// Names of the local machine, and `__proto__`, which is unsafe as an object key.
const RESERVED_ROLE =
  /^(?:localhost\d?|.*\.localhost|localhost\..*|broadcasthost|ip6-.*|__proto__)$/i

/** A role name. Other nodes apply the same rule to the role in a member's tags. */
export const roleName = scalar({
  expected: 'the name of a role: 64 ASCII characters at most, without / and \\, not localhost',
  parse: (text) =>
    ROLE.test(text.trim()) && !RESERVED_ROLE.test(text.trim()) ? text.trim() : undefined,
})

export const environmentPairs = keyValues(
  'variables as a map, or as a list of NAME=value',
  checkVariableName,
)

const link = scalar<ChildLink>({
  expected: 'a link such as "db" or "db:database"',
  parse: (text) => {
    const [child = '', alias = child, ...more] = text.split(':')
    if (!CHILD_NAME.test(child) || more.length > 0) return undefined
    return isHostName(alias) ? { child, alias } : new Hint(`"${alias}" is not a valid host name`)
  },
})

const tmpfs = scalar<[string, string]>({
  expected: 'a path such as /run or /run:size=64m',
  parse: (text) => {
    const [, path, options = ''] = /^(\/[^:]*)(?::([\w=,.%-]+))?$/.exec(text) ?? []
    return path === undefined ? undefined : [path, options]
  },
})

/**
 * The keys of a child. Parsing, the JSON Schema and docs/reference/serfnode-yml.md derive from this
 * table.
 */
export const childKeys: FieldSpecs<RawChild> = {
  image: { parser: imageName, description: 'The image to run, by name or id.', required: true },
  pull: {
    parser: oneOf(['always', 'missing', 'never']),
    description:
      'When to pull the image: `always`, `missing` (the default: only if the engine does not have it) or `never`.',
  },
  command: {
    parser: commandParser,
    description:
      "Overrides the image's command. A string is split at spaces, except inside quotes; a backslash at the end of a line continues it. No shell is involved.",
  },
  entrypoint: {
    parser: commandParser,
    description: "Overrides the image's entrypoint; `[]` clears it. Same syntax as `command`.",
  },
  environment: {
    parser: environmentPairs,
    description:
      "Environment variables, as a map or a list of `NAME=value`. `NAME` alone passes on the node's value. They override `env_file`, and `serfnode.environment` overrides them.",
  },
  env_file: {
    parser: listOf(located(envFile), { allowSingle: true }),
    description:
      'Files with `NAME=value` lines, relative to serfnode.yml. Later files override earlier ones. `{path: local.env, required: false}` marks a file as optional.',
  },
  volumes: {
    parser: listOf(located(volume)),
    description:
      'Mounts: `name:/path`, `/host/path:/path` or `/path` (anonymous), with `:ro` for read-only and `:z` or `:Z` for SELinux; or maps with `type` (which may be `tmpfs`), `source`, `target` and `read_only`. The Docker socket is mounted only if it is listed here, and causes a warning.',
  },
  volumes_from: {
    parser: listOf(located(volumesFrom), { allowSingle: true }),
    description:
      'Mounts all volumes of these siblings, or of `container:NAME`, another container on the same engine. A name that matches no child is treated as a container, with a warning.',
  },
  ports: {
    parser: listOf(located(ports), { allowSingle: true }),
    description:
      'Ports to publish: `"8080:80"`, `"80"`, `"127.0.0.1:8080:80/udp"` or ranges of up to 100 ports; or maps with `target`, `published`, `protocol` and `host_ip`.',
  },
  expose: {
    parser: listOf(located(exposed), { allowSingle: true }),
    description:
      'Ports that the child listens on but that are not published on the host: `"80"`, `"53/udp"`.',
  },
  links: {
    parser: listOf(located(link), { allowSingle: true }),
    description:
      '`sibling` or `sibling:alias`: a host name for another child of this node. It takes precedence over a role of the same name.',
  },
  depends_on: {
    parser: dependsOn,
    description:
      'Siblings to wait for before this child starts: `[db]` or `{db: {condition: service_healthy}}`. The conditions are the same as in Compose: `service_started`, `service_healthy` and `service_completed_successfully`.',
  },
  restart: {
    parser: restart,
    description:
      'The restart policy: `always` (the default), `unless-stopped`, `on-failure`, `on-failure:3` or `no`. With the last three, a child that exits with code 0 counts as completed.',
  },
  healthcheck: {
    parser: healthcheck,
    description:
      "The Docker health check: `{test: curl -f localhost, interval: 10s, timeout: 3s, retries: 3, start_period: 30s}`. Defaults to the image's. An unhealthy child receives no connections.",
  },
  restart_unhealthy: {
    parser: restartUnhealthy,
    description:
      'How long the child may stay unhealthy before it is restarted, or `never`. The default is `{after: 1m, times: 3}`: at most three restarts in a row.',
  },
  needs: {
    parser: listOf(located(roleName), { allowSingle: true }),
    description: 'Roles of other nodes that must have a live member before this child starts.',
  },
  wants: {
    parser: listOf(roleName, { allowSingle: true }),
    description: 'Roles that this child uses if they exist. Informational only: it has no effect.',
  },
  working_dir: { parser: absolutePath, description: 'The working directory of the command.' },
  user: {
    parser: matching(
      'a user such as 1000, www-data or 1000:1000',
      /^[\w.-]{1,64}(:[\w.-]{1,64})?$/,
    ),
    description: 'The user, and optionally the group, that runs the command.',
  },
  privileged: {
    parser: boolean,
    description: 'Runs the child in privileged mode, with full root access to the host.',
  },
  read_only: { parser: boolean, description: "Mounts the child's root file system read-only." },
  init: { parser: boolean, description: "Runs Docker's init process as PID 1 of the child." },
  cap_add: { parser: listOf(capability), description: 'Capabilities to add, such as `NET_ADMIN`.' },
  cap_drop: { parser: listOf(capability), description: 'Capabilities to drop, or `ALL`.' },
  tmpfs: {
    parser: listOf(tmpfs, { allowSingle: true }),
    description: 'In-memory file systems to mount: `/run` or `/run:size=64m`.',
  },
  labels: {
    parser: keyValues('labels as a map, or as a list of name=value', checkLabelName),
    description: 'Container labels. The prefix `io.serfnode.` is reserved.',
  },
  stop_signal: {
    parser: signal,
    description: "The signal that stops the child. Defaults to the image's.",
  },
  stop_grace_period: {
    parser: duration,
    description:
      'How long to wait after the stop signal before sending SIGKILL, such as `10s` or `1m30s`.',
  },
  configs: {
    parser: fileReferences,
    description:
      'Names of files from the top-level `configs:`. Each is copied to `/NAME` in the child; use `{source, target, uid, gid, mode}` to change that.',
  },
  secrets: {
    parser: fileReferences,
    description:
      'Like `configs`, for the top-level `secrets:`. Each is copied to `/run/secrets/NAME`.',
  },
  templates: {
    parser: templates,
    description:
      "Files in the child that are rendered from the cluster's members, and again whenever the members change: `[{source: nginx.conf.liquid, target: /etc/nginx/nginx.conf, signal: HUP}]`. See docs/nodes/templates.md.",
  },
  mem_limit: {
    parser: memoryLimit,
    description: 'The memory limit, such as `256m`; at least `6m`.',
  },
  cpus: { parser: cpuCount, description: 'The CPU limit, such as `0.5`.' },
  ...hostConfigKeys,
}

const NETWORK_HINT = "children share their node's network"

const HOSTNAME_HINT = `${NETWORK_HINT}, including its hostname: pass --hostname to the docker run of the node`

/** What to write instead of Compose keys that children do not support. */
export const childKeyHints: Readonly<Record<string, string>> = {
  ...Object.fromEntries(
    UNSUPPORTED_COMPOSE_KEYS.map((key) => [key, 'this Compose key is not supported for a child']),
  ),
  build: 'build the image first and name it with "image"',
  container_name: 'the container name is derived from the names of the child and the node',
  deploy: 'use "mem_limit" and "cpus" for limits, and more nodes for replicas',
  dns_opt: NETWORK_HINT,
  dns_search: NETWORK_HINT,
  domainname: NETWORK_HINT,
  extends: 'use YAML anchors and "<<"',
  hostname: HOSTNAME_HINT,
  mac_address: NETWORK_HINT,
  net: NETWORK_HINT,
  network_mode: NETWORK_HINT,
  networks: NETWORK_HINT,
  pull_policy: 'use "pull"',
  scale: 'start more nodes',
  stdin_open: 'a child has no standard input',
  tty: 'a child has no terminal',
}
