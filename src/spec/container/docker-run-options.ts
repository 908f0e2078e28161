import { Document, Scalar } from 'yaml'
import { capability } from '../yaml/scalars.ts'
import { listOf, located, type ValueParser } from '../yaml/value-parser.ts'
import { report, reportInvalid, scalarText, warn, type YamlValue } from '../yaml/yaml-value.ts'
import { childKeys, type RawChild } from './child-keys.ts'
import { healthFields } from './healthcheck.ts'
import { checkLabelName, checkVariableName, keyValue } from './key-values.ts'
import { volume } from './volumes.ts'

type Written = Partial<RawChild>

/** What an option of `docker run` means for a child; lists of several options are put together. */
export type DockerRunOption =
  | { type: 'value' | 'flag'; read: (value: YamlValue) => Written }
  | { type: 'refused'; advice: string }

/** The option by its name with dashes, `-e` or `--env`; undefined: none that a child could have. */
export const findRunOption = (name: string): DockerRunOption | undefined => byName.get(name)

export const runOptionNames = (): string[] => [...byName.keys()]

type Read = (value: YamlValue) => Written

const readKey =
  <K extends keyof RawChild>(name: K, shape: ValueParser<RawChild[K]>): Read =>
  (value) => {
    const is = shape.read(value)
    return is === undefined ? {} : { [name]: is }
  }

const shapeOf = <K extends keyof RawChild>(name: K): ValueParser<RawChild[K]> =>
  childKeys[name].shape as ValueParser<RawChild[K]>

const key = <K extends keyof RawChild>(name: K, shape = shapeOf(name)): DockerRunOption => ({
  type: 'value',
  read: readKey(name, shape),
})

const flag = (name: 'privileged' | 'read_only' | 'init'): DockerRunOption => ({
  type: 'flag',
  read: readKey(name, shapeOf(name)),
})

const idle = (why?: string): DockerRunOption => ({
  type: 'flag',
  read: (value) => {
    if (why !== undefined && scalarText(value) === 'true') warn(value, why)
    return {}
  },
})

const refused = (advice: string): DockerRunOption => ({ type: 'refused', advice })

const several = <T>(shape: ValueParser<T>): ValueParser<T[]> => listOf(shape, { orOne: true })

/** Docker takes one word as the entrypoint, and an empty one for none. */
const entrypoint = (value: YamlValue): Written => {
  const word = scalarText(value) ?? ''
  return { entrypoint: word === '' ? [] : [word] }
}

/** Docker takes whole seconds. */
const stopTimeout = (value: YamlValue): Written => {
  const text = scalarText(value) ?? ''
  const node = new Scalar(/^\d+$/.test(text) ? `${text}s` : text)
  return readKey('stop_grace_period', shapeOf('stop_grace_period'))({ ...value, node })
}

/** One part of `healthcheck`. */
const health = (part: keyof typeof healthFields): DockerRunOption => ({
  type: 'value',
  read: (value) => {
    const is = healthFields[part].shape.read(value)
    return is === undefined ? {} : { healthcheck: { [part]: is } }
  },
})

/** `name=value`, of which there may be several. */
const named = (wrap: (values: Record<string, string>) => Written): DockerRunOption => ({
  type: 'value',
  read: (value) => {
    const pair = keyValue('name=value', checkLabelName).read(value)
    return pair === undefined ? {} : wrap({ [pair.name]: pair.value ?? '' })
  },
})

/** `nofile=1024:65535`; with one number it is both. */
const ulimit = (value: YamlValue): Written => {
  const [, name, soft, hard = soft] =
    /^([a-z]+)=(-?\d+)(?::(-?\d+))?$/.exec(scalarText(value) ?? '') ?? []
  if (name === undefined) return reportInvalid(value, 'a limit such as nofile=1024:65535') ?? {}
  return { ulimits: [{ name, soft: Number(soft), hard: Number(hard) }] }
}

const MOUNT_KEYS: Record<string, string> = {
  src: 'source',
  dst: 'target',
  destination: 'target',
  ro: 'read_only',
  readonly: 'read_only',
}

/** `type=volume,source=data,target=/data,readonly` as the long form of `volumes`. */
const mount = (value: YamlValue): Written => {
  const fields = (scalarText(value) ?? '').split(',').map((field): [string, string] => {
    const [name = '', ...rest] = field.split('=')
    return [MOUNT_KEYS[name] ?? name, rest.length === 0 ? 'true' : rest.join('=')]
  })
  const long = { type: 'volume', ...Object.fromEntries(fields) }
  if (long.type === 'tmpfs') return report(value, 'for a folder in memory give --tmpfs') ?? {}
  const node = new Document(long).contents
  const is = located(volume).read({ ...value, node })
  return is === undefined ? {} : { volumes: [is] }
}

const NETWORK = "a child shares its node's network: give it to the docker run of the node"
const ATTACHED = 'it has no effect for a child: see its output with "serfnode logs"'

const OPTIONS: Record<string, DockerRunOption> = {
  '-e --env': key('environment', several(keyValue('NAME=value or NAME', checkVariableName))),
  '--env-file': key('env_file'),
  '-v --volume': key('volumes', several(located(volume))),
  '--mount': { type: 'value', read: mount },
  '--volumes-from': key('volumes_from'),
  '--tmpfs': key('tmpfs'),
  '-p --publish': key('ports'),
  '--expose': key('expose'),
  '--link': key('links'),
  '--entrypoint': { type: 'value', read: entrypoint },
  '-w --workdir': key('working_dir'),
  '-u --user': key('user'),
  '-l --label': key('labels', several(keyValue('name=value', checkLabelName))),
  '--privileged': flag('privileged'),
  '--read-only': flag('read_only'),
  '--init': flag('init'),
  '--cap-add': key('cap_add', several(capability)),
  '--cap-drop': key('cap_drop', several(capability)),
  '-m --memory': key('mem_limit'),
  '--cpus': key('cpus'),
  '--stop-signal': key('stop_signal'),
  '--stop-timeout': { type: 'value', read: stopTimeout },
  '--pull': key('pull'),
  '--restart': key('restart'),
  '--shm-size': key('shm_size'),
  '--group-add': key('group_add'),
  '--security-opt': key('security_opt'),
  '--device': key('devices'),
  '--gpus': key('gpus'),
  '--add-host': key('extra_hosts'),
  '--dns': key('dns'),
  '--ulimit': { type: 'value', read: ulimit },
  '--sysctl': named((sysctls) => ({ sysctls })),
  '--log-opt': named((options) => ({ logging: { options } })),
  '--log-driver': {
    type: 'value',
    read: (value) => ({ logging: { driver: scalarText(value) ?? '' } }),
  },
  '--health-cmd': health('test'),
  '--health-interval': health('interval'),
  '--health-timeout': health('timeout'),
  '--health-retries': health('retries'),
  '--health-start-period': health('start_period'),
  '--health-start-interval': health('start_interval'),
  '--no-healthcheck': { type: 'flag', read: () => ({ healthcheck: { test: ['NONE'] } }) },
  '-d --detach': idle(),
  '-i --interactive': idle('left out: a child has no standard input'),
  '-t --tty': idle('left out: a child has no terminal'),
  '--name': refused('give DOCKER_NAME'),
  '--rm': refused('a child is removed with its node: give --rm to the docker run of the node'),
  '-P --publish-all': refused('give -P to the docker run of the node'),
  '--cidfile': refused('"serfnode ps" shows the container'),
  '--label-file': refused('give --label'),
  '--net --network --net-alias --network-alias --ip --ip6 --link-local-ip': refused(NETWORK),
  '--mac-address --dns-opt --dns-option --dns-search': refused(NETWORK),
  '-h --hostname --domainname': refused(NETWORK),
  '-a --attach --detach-keys --sig-proxy': refused(ATTACHED),
}

const byName = new Map(
  Object.entries(OPTIONS).flatMap(([names, option]) =>
    names.split(' ').map((name) => [name, option] as const),
  ),
)
