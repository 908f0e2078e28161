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

/** A child as it is written; relations and files are looked at once all children are known. */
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

/** Where to take mounts from: a child beside it, or `container:NAME`, another container here. */
export const volumesFrom = matching(
  'the name of a child beside it, or container:NAME',
  /^(?:container:)?[a-zA-Z0-9][a-zA-Z0-9_.-]{0,62}$/,
)

const ROLE = /^(?!\.{1,2}$)[!-.0-[\]-~](?:[ -.0-[\]-~]{0,62}[!-.0-[\]-~])?$/
// Names of the machine itself, and what is no key of an object in JavaScript.
const NO_ROLE = /^(?:localhost\d?|.*\.localhost|localhost\..*|broadcasthost|ip6-.*|__proto__)$/i

/** A role as members carry it in their tags; other nodes refuse any that this does not take. */
export const roleName = scalar({
  expected: 'the name of a role: 64 ASCII characters at most, without / and \\, not localhost',
  parse: (found) =>
    ROLE.test(found.trim()) && !NO_ROLE.test(found.trim()) ? found.trim() : undefined,
})

export const environmentPairs = keyValues(
  'variables as a map, or as a list of NAME=value',
  checkVariableName,
)

const link = scalar<ChildLink>({
  expected: 'a link such as "db" or "db:database"',
  parse: (found) => {
    const [child = '', alias = child, ...more] = found.split(':')
    if (!CHILD_NAME.test(child) || more.length > 0) return undefined
    return isHostName(alias) ? { child, alias } : new Hint(`"${alias}" is not a valid host name`)
  },
})

const tmpfs = scalar<[string, string]>({
  expected: 'a path such as /run or /run:size=64m',
  parse: (found) => {
    const [, path, options = ''] = /^(\/[^:]*)(?::([\w=,.%-]+))?$/.exec(found) ?? []
    return path === undefined ? undefined : [path, options]
  },
})

/** The keys of a child, once: from here come reading, the JSON Schema and docs/reference/serfnode-yml.md. */
export const childKeys: FieldSpecs<RawChild> = {
  image: { shape: imageName, meaning: 'The image to run, or an image id.', required: true },
  pull: {
    shape: oneOf(['always', 'missing', 'never']),
    meaning:
      'When to pull the image: `always`, `missing` (the default: if the engine does not have it) or `never`.',
  },
  command: {
    shape: commandParser,
    meaning:
      "Replaces the image's command. A text is split at spaces, except inside quotes; a backslash at the end of a line joins it with the next. No shell is used.",
  },
  entrypoint: {
    shape: commandParser,
    meaning: "Replaces the image's entrypoint; `[]` removes it. Written as `command` is.",
  },
  environment: {
    shape: environmentPairs,
    meaning:
      "Variables, as a map or a list of `NAME=value`. `NAME` alone takes the node's own value. They win over `env_file`; `serfnode.environment` wins over them.",
  },
  env_file: {
    shape: listOf(located(envFile), { orOne: true }),
    meaning:
      'Files with lines `NAME=value`. Later files win. Paths are relative to serfnode.yml. `{path: local.env, required: false}` is a file that may be absent.',
  },
  volumes: {
    shape: listOf(located(volume)),
    meaning:
      "Mounts: `name:/path`, `/host/path:/path`, `/path` (anonymous), with `:ro` for read-only and `:z` or `:Z` for SELinux; or maps of type (also `tmpfs`), source, target, read_only. Docker's socket is mounted only if it is written here, with a warning.",
  },
  volumes_from: {
    shape: listOf(located(volumesFrom), { orOne: true }),
    meaning:
      'Children whose mounts this one gets too, or `container:NAME` for another container of this engine. A name that no child has is taken for such a container, with a warning.',
  },
  ports: {
    shape: listOf(located(ports), { orOne: true }),
    meaning:
      'Ports to publish: `"8080:80"`, `"80"`, `"127.0.0.1:8080:80/udp"`, ranges of 100 at most; or maps of target, published, protocol, host_ip.',
  },
  expose: {
    shape: listOf(located(exposed), { orOne: true }),
    meaning: 'Ports of this child that are not published on the host: `"80"`, `"53/udp"`.',
  },
  links: {
    shape: listOf(located(link), { orOne: true }),
    meaning:
      '`sibling` or `sibling:alias`: a host name for another child of this node. It wins over a role of the same name.',
  },
  depends_on: {
    shape: dependsOn,
    meaning:
      'Children of this node that must be there before this one starts: `[db]`, or `{db: {condition: service_healthy}}`. The conditions are those of Compose: `service_started`, `service_healthy`, `service_completed_successfully`.',
  },
  restart: {
    shape: restart,
    meaning:
      'What happens when the child exits: `always` (the default), `unless-stopped`, `on-failure`, `on-failure:3` or `no`. With the last three, a child that exits with code 0 is done.',
  },
  healthcheck: {
    shape: healthcheck,
    meaning:
      "How Docker finds out whether the child is well: `{test: curl -f localhost, interval: 10s, timeout: 3s, retries: 3, start_period: 30s}`. The default is the image's. An unhealthy child gets no connections.",
  },
  restart_unhealthy: {
    shape: restartUnhealthy,
    meaning:
      'How long the child may be unhealthy before it is restarted, or `never`. `{after: 1m, times: 3}` is the default: it is restarted three times in a row at most.',
  },
  needs: {
    shape: listOf(located(roleName), { orOne: true }),
    meaning: 'Roles of other nodes that must have a live member before this child starts.',
  },
  wants: {
    shape: listOf(roleName, { orOne: true }),
    meaning:
      'Roles that this child uses if they are there. This has no effect; it is for people who read the file.',
  },
  working_dir: { shape: absolutePath, meaning: 'The folder in which the command runs.' },
  user: {
    shape: matching('a user such as 1000, www-data or 1000:1000', /^[\w.-]{1,64}(:[\w.-]{1,64})?$/),
    meaning: 'The user, and group, that the command runs as.',
  },
  privileged: {
    shape: boolean,
    meaning: 'true: the child has all rights of root on the host.',
  },
  read_only: { shape: boolean, meaning: "true: the image's files cannot be changed." },
  init: { shape: boolean, meaning: "true: Docker's small init runs as PID 1 of the child." },
  cap_add: { shape: listOf(capability), meaning: 'Capabilities to add, such as `NET_ADMIN`.' },
  cap_drop: { shape: listOf(capability), meaning: 'Capabilities to remove, or `ALL`.' },
  tmpfs: {
    shape: listOf(tmpfs, { orOne: true }),
    meaning: 'Folders in memory: `/run` or `/run:size=64m`.',
  },
  labels: {
    shape: keyValues('labels as a map, or as a list of name=value', checkLabelName),
    meaning: 'Labels of the container; `io.serfnode.` is reserved.',
  },
  stop_signal: {
    shape: signal,
    meaning: "The signal that stops the child. The default is the image's.",
  },
  stop_grace_period: {
    shape: duration,
    meaning: 'Time between that signal and SIGKILL, such as `10s` or `1m30s`.',
  },
  configs: {
    shape: fileReferences,
    meaning:
      'Files from `configs:` beside `children:`, by their names. A child has them at `/NAME`; `{source, target, uid, gid, mode}` changes that.',
  },
  secrets: {
    shape: fileReferences,
    meaning: 'The same from `secrets:`, at `/run/secrets/NAME`.',
  },
  templates: {
    shape: templates,
    meaning:
      'Files in the child that are generated from the members of the cluster, and regenerated when the members change: `[{source: nginx.conf.liquid, target: /etc/nginx/nginx.conf, signal: HUP}]`. See docs/nodes/templates.md.',
  },
  mem_limit: {
    shape: memoryLimit,
    meaning: 'The most memory it may use, such as `256m`; at least `6m`.',
  },
  cpus: { shape: cpuCount, meaning: 'The most CPUs it may use, such as `0.5`.' },
  ...hostConfigKeys,
}

const NETWORK = "children share their node's network"

const HOSTNAME = `${NETWORK}, and with it the hostname: give --hostname to the docker run of the node`

/** What to do instead of keys that people know from Compose. */
export const childKeyHints: Readonly<Record<string, string>> = {
  ...Object.fromEntries(
    UNSUPPORTED_COMPOSE_KEYS.map((key) => [key, 'Compose has it, a child does not']),
  ),
  build: 'build the image first and name it with "image"',
  container_name: 'the name is made of the names of child and node',
  deploy: 'use "mem_limit" and "cpus" for limits, and more nodes for replicas',
  dns_opt: NETWORK,
  dns_search: NETWORK,
  domainname: NETWORK,
  extends: 'use YAML anchors and "<<"',
  hostname: HOSTNAME,
  mac_address: NETWORK,
  net: NETWORK,
  network_mode: NETWORK,
  networks: NETWORK,
  pull_policy: 'use "pull"',
  scale: 'start more nodes',
  stdin_open: 'a child has no standard input',
  tty: 'a child has no terminal',
}
