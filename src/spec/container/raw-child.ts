// A child of serfnode.yml as parsed, and the parsers of its small values. The keys themselves are
// in the key table (spec/keys).

import { isHostName } from '../../lib/host-name.ts'
import type {
  ChildLink,
  ChildMount,
  ChildPort,
  ChildSettings,
  ExtraHost,
  HealthCheck,
  SharedOptions,
  SoftDependency,
} from '../types.ts'
import { matching } from '../yaml/scalars.ts'
import { Hint, type Located, scalar } from '../yaml/value-parser.ts'
import type { RawDependency } from './depends-on.ts'
import type { EnvFileEntry } from './env-file-key.ts'
import type { FileReference } from './injected-files.ts'
import { checkVariableName, type KeyValueEntry, keyValues } from './key-values.ts'
import type { RawTemplate } from './templates.ts'

/** A child as parsed. References to siblings and files are resolved once all children are known. */
export type RawChild = Required<SharedOptions> & {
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
  wants: SoftDependency[]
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
  shm_size: number
  group_add: string[]
  security_opt: Located<string>[]
  extra_hosts: ExtraHost[]
  dns: string[]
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

export const link = scalar<ChildLink>({
  expected: 'a link such as "db" or "db:database"',
  parse: (text) => {
    const [child = '', alias = child, ...more] = text.split(':')
    if (!CHILD_NAME.test(child) || more.length > 0) return undefined
    return isHostName(alias) ? { child, alias } : new Hint(`"${alias}" is not a valid host name`)
  },
})

export const tmpfsMount = scalar<[string, string]>({
  expected: 'a path such as /run or /run:size=64m',
  parse: (text) => {
    const [, path, options = ''] = /^(\/[^:]*)(?::([\w=,.%-]+))?$/.exec(text) ?? []
    return path === undefined ? undefined : [path, options]
  },
})
