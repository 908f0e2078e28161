import { Document, Scalar } from 'yaml'
import { childKeys } from '../keys/table.ts'
import { capability } from '../yaml/scalars.ts'
import { listOf, located, type ValueParser } from '../yaml/value-parser.ts'
import { report, reportInvalid, scalarText, warn, type YamlValue } from '../yaml/yaml-value.ts'
import { healthFields } from './healthcheck.ts'
import { checkLabelName, checkVariableName, keyValue } from './key-values.ts'
import type { RawChild } from './raw-child.ts'
import { volume } from './volumes.ts'

export type ChildFragment = Partial<RawChild>

/** How a `docker run` option maps to the keys of a child. Repeated list options accumulate. */
export type DockerRunOption =
  | { type: 'value' | 'flag'; read: (value: YamlValue) => ChildFragment }
  | { type: 'refused'; hint: string }

/**
 * Looks up an option by its flag, such as `-e` or `--env`. Undefined if children do not support it.
 */
export const findRunOption = (name: string): DockerRunOption | undefined => optionsByFlag.get(name)

export const runOptionNames = (): string[] => [...optionsByFlag.keys()]

type OptionReader = (value: YamlValue) => ChildFragment

const readKey =
  <K extends keyof RawChild>(name: K, parser: ValueParser<RawChild[K]>): OptionReader =>
  (value) => {
    const parsed = parser.read(value)
    return parsed === undefined ? {} : { [name]: parsed }
  }

const parserForKey = <K extends keyof RawChild>(name: K): ValueParser<RawChild[K]> =>
  childKeys[name].parser as ValueParser<RawChild[K]>

const keyOption = <K extends keyof RawChild>(
  name: K,
  parser = parserForKey(name),
): DockerRunOption => ({
  type: 'value',
  read: readKey(name, parser),
})

const flagOption = (
  name: 'privileged' | 'read_only' | 'init' | 'oom_kill_disable',
): DockerRunOption => ({
  type: 'flag',
  read: readKey(name, parserForKey(name)),
})

const ignoredFlag = (warning?: string): DockerRunOption => ({
  type: 'flag',
  read: (value) => {
    if (warning !== undefined && scalarText(value) === 'true') warn(value, warning)
    return {}
  },
})

const rejected = (hint: string): DockerRunOption => ({ type: 'refused', hint })

const repeatable = <T>(parser: ValueParser<T>): ValueParser<T[]> =>
  listOf(parser, { allowSingle: true })

/** Docker takes the entrypoint as a single word; an empty one clears it. */
const entrypoint = (value: YamlValue): ChildFragment => {
  const word = scalarText(value) ?? ''
  return { entrypoint: word === '' ? [] : [word] }
}

/** Docker takes whole seconds. */
const stopTimeout = (value: YamlValue): ChildFragment => {
  const text = scalarText(value) ?? ''
  const node = new Scalar(/^\d+$/.test(text) ? `${text}s` : text)
  return readKey('stop_grace_period', parserForKey('stop_grace_period'))({ ...value, node })
}

/** An option that sets one field of `healthcheck`. */
const healthOption = (field: keyof typeof healthFields): DockerRunOption => ({
  type: 'value',
  read: (value) => {
    const parsed = healthFields[field].parser.read(value)
    return parsed === undefined ? {} : { healthcheck: { [field]: parsed } }
  },
})

/** A repeatable `name=value` option. */
const keyValueOption = (
  wrap: (values: Record<string, string>) => ChildFragment,
): DockerRunOption => ({
  type: 'value',
  read: (value) => {
    const pair = keyValue('name=value', checkLabelName).read(value)
    return pair === undefined ? {} : wrap({ [pair.name]: pair.value ?? '' })
  },
})

/** Parses `nofile=1024:65535`. A single number sets both the soft and the hard limit. */
const ulimit = (value: YamlValue): ChildFragment => {
  const [, name, soft, hard = soft] =
    /^([a-z]+)=(-?\d+)(?::(-?\d+))?$/.exec(scalarText(value) ?? '') ?? []
  if (name === undefined) return reportInvalid(value, 'a limit such as nofile=1024:65535') ?? {}
  return { ulimits: { [name]: { soft: Number(soft), hard: Number(hard) } } }
}

const MOUNT_KEY_ALIASES: Record<string, string> = {
  src: 'source',
  dst: 'target',
  destination: 'target',
  ro: 'read_only',
  readonly: 'read_only',
}

/** Parses `type=volume,source=data,target=/data,readonly` as the long syntax of `volumes`. */
const mount = (value: YamlValue): ChildFragment => {
  const fields = (scalarText(value) ?? '').split(',').map((field): [string, string] => {
    const [name = '', ...rest] = field.split('=')
    return [MOUNT_KEY_ALIASES[name] ?? name, rest.length === 0 ? 'true' : rest.join('=')]
  })
  const long = { type: 'volume', ...Object.fromEntries(fields) }
  if (long.type === 'tmpfs') return report(value, 'for a tmpfs mount use --tmpfs') ?? {}
  const node = new Document(long).contents
  const parsed = located(volume).read({ ...value, node })
  return parsed === undefined ? {} : { volumes: [parsed] }
}

const NETWORK_HINT =
  "a child shares its node's network: pass the option to the docker run of the node"
const ATTACH_HINT = 'it has no effect for a child: see its output with "serfnode logs"'

const OPTIONS: Record<string, DockerRunOption> = {
  '-e --env': keyOption(
    'environment',
    repeatable(keyValue('NAME=value or NAME', checkVariableName)),
  ),
  '--env-file': keyOption('env_file'),
  '-v --volume': keyOption('volumes', repeatable(located(volume))),
  '--mount': { type: 'value', read: mount },
  '--volumes-from': keyOption('volumes_from'),
  '--tmpfs': keyOption('tmpfs'),
  '-p --publish': keyOption('ports'),
  '--expose': keyOption('expose'),
  '--link': keyOption('links'),
  '--entrypoint': { type: 'value', read: entrypoint },
  '-w --workdir': keyOption('working_dir'),
  '-u --user': keyOption('user'),
  '-l --label': keyOption('labels', repeatable(keyValue('name=value', checkLabelName))),
  '--privileged': flagOption('privileged'),
  '--read-only': flagOption('read_only'),
  '--init': flagOption('init'),
  '--cap-add': keyOption('cap_add', repeatable(capability)),
  '--cap-drop': keyOption('cap_drop', repeatable(capability)),
  '-m --memory': keyOption('mem_limit'),
  '--cpus': keyOption('cpus'),
  '--memory-reservation': keyOption('mem_reservation'),
  '--memory-swap': keyOption('memswap_limit'),
  '--memory-swappiness': keyOption('mem_swappiness'),
  '--oom-kill-disable': flagOption('oom_kill_disable'),
  '--oom-score-adj': keyOption('oom_score_adj'),
  '-c --cpu-shares': keyOption('cpu_shares'),
  '--cpu-period': keyOption('cpu_period'),
  '--cpu-quota': keyOption('cpu_quota'),
  '--cpu-rt-period': keyOption('cpu_rt_period'),
  '--cpu-rt-runtime': keyOption('cpu_rt_runtime'),
  '--cpuset-cpus': keyOption('cpuset'),
  '--pids-limit': keyOption('pids_limit'),
  '--cgroup-parent': keyOption('cgroup_parent'),
  '--cgroupns': keyOption('cgroup'),
  '--device-cgroup-rule': keyOption('device_cgroup_rules'),
  '--runtime': keyOption('runtime'),
  '--annotation': keyValueOption((annotations) => ({ annotations })),
  '--storage-opt': keyValueOption((storage_opt) => ({ storage_opt })),
  '--stop-signal': keyOption('stop_signal'),
  '--stop-timeout': { type: 'value', read: stopTimeout },
  '--pull': keyOption('pull'),
  '--restart': keyOption('restart'),
  '--shm-size': keyOption('shm_size'),
  '--group-add': keyOption('group_add'),
  '--security-opt': keyOption('security_opt'),
  '--device': keyOption('devices'),
  '--gpus': keyOption('gpus'),
  '--add-host': keyOption('extra_hosts'),
  '--dns': keyOption('dns'),
  '--ulimit': { type: 'value', read: ulimit },
  '--sysctl': keyValueOption((sysctls) => ({ sysctls })),
  '--log-opt': keyValueOption((options) => ({ logging: { options } })),
  '--log-driver': {
    type: 'value',
    read: (value) => ({ logging: { driver: scalarText(value) ?? '' } }),
  },
  '--health-cmd': healthOption('test'),
  '--health-interval': healthOption('interval'),
  '--health-timeout': healthOption('timeout'),
  '--health-retries': healthOption('retries'),
  '--health-start-period': healthOption('start_period'),
  '--health-start-interval': healthOption('start_interval'),
  '--no-healthcheck': { type: 'flag', read: () => ({ healthcheck: { test: ['NONE'] } }) },
  '-d --detach': ignoredFlag(),
  '-i --interactive': ignoredFlag('ignored: a child has no standard input'),
  '-t --tty': ignoredFlag('ignored: a child has no terminal'),
  '--name': rejected('set DOCKER_NAME instead'),
  '--rm': rejected('a child is removed with its node: pass --rm to the docker run of the node'),
  '-P --publish-all': rejected('pass -P to the docker run of the node'),
  '--cidfile': rejected('"serfnode ps" shows the container'),
  '--label-file': rejected('use --label instead'),
  '--net --network --net-alias --network-alias --ip --ip6 --link-local-ip': rejected(NETWORK_HINT),
  '--mac-address --dns-opt --dns-option --dns-search': rejected(NETWORK_HINT),
  '-h --hostname --domainname': rejected(NETWORK_HINT),
  '-a --attach --detach-keys --sig-proxy': rejected(ATTACH_HINT),
}

/** These are not typos, so no similar option is suggested for them. */
export const UNSUPPORTED_RUN_OPTIONS: readonly string[] =
  `--blkio-weight --cpu-count --cpu-percent --cpuset-mems --disable-content-trust --ipc --isolation
  --kernel-memory --pid --platform -q --quiet --use-api-socket --userns --uts --volume-driver`.split(
    /\s+/,
  )

const optionsByFlag = new Map(
  Object.entries(OPTIONS).flatMap(([names, option]) =>
    names.split(' ').map((name) => [name, option] as const),
  ),
)
