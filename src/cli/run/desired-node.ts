import { resolve } from 'node:path'
import type { Settings } from '../../spec/types.ts'
import { CliError } from '../cli-error.ts'
import type { NodeRunSpec } from './docker-run-line.ts'
import { type PortPublication, parsePublish } from './publish.ts'

export type NodeRunOptions = {
  image: string
  yaml?: string
  name?: string
  role?: string
  peer?: string[]
  cluster?: string
  publish?: string[]
  env?: string[]
  volume?: string[]
  label?: string[]
  network?: string
  restart: string
  privileged?: boolean
}

type Surroundings = { cwd: string; env: NodeJS.ProcessEnv }

const RESTART = /^(no|always|unless-stopped|on-failure(:\d+)?)$/

/** The node as the options alone describe it. Throws CliError `usage`. */
export const desiredNode = (options: NodeRunOptions, around: Surroundings): NodeRunSpec => {
  const { image, yaml, name, network, restart, privileged, volume = [], publish = [] } = options
  if (!RESTART.test(restart)) {
    throw new CliError(
      'usage',
      `--restart ${restart}: expected no, on-failure[:N], always or unless-stopped`,
    )
  }
  if (name !== undefined && !/^[a-zA-Z0-9][a-zA-Z0-9_.-]+$/.test(name)) {
    throw new CliError('usage', `--name ${name}: expected two or more letters, digits, _ . and -`)
  }
  return {
    image,
    ...(name !== undefined && { name }),
    ...(network !== undefined && { network }),
    ...(yaml !== undefined && { yaml: resolve(around.cwd, yaml) }),
    restart,
    ...(privileged && { privileged }),
    env: environment(options, around.env),
    // As Docker's own client has it: what begins with a dot is a path from here.
    volumes: volume.map((one) => {
      const [source = '', ...rest] = one.split(':')
      return source.startsWith('.') && rest.length > 0
        ? [resolve(around.cwd, source), ...rest].join(':')
        : one
    }),
    publish: publish.flatMap(parsePublish),
    labels: options.label ?? [],
  }
}

const environment = (options: NodeRunOptions, env: NodeJS.ProcessEnv): string[] => {
  const ofFlags = [
    ['ROLE', options.role],
    ['PEER', options.peer?.join(',')],
    ['SERFNODE_CLUSTER', options.cluster],
  ].flatMap(([name, value]) => (value === undefined ? [] : [`${name}=${value}`]))
  const given = (options.env ?? []).flatMap((entry) => {
    if (/^[^=\s]+=/.test(entry)) return [entry]
    if (/[=\s]/.test(entry) || entry === '') {
      throw new CliError('usage', `--env ${JSON.stringify(entry)}: expected NAME=VALUE or NAME`)
    }
    const value = env[entry]
    return value === undefined ? [] : [`${entry}=${value}`]
  })
  const all = [...ofFlags, ...given]
  const names = all.map((entry) => entry.slice(0, entry.indexOf('=')))
  const twice = names.find((name, at) => names.indexOf(name) !== at)
  if (twice !== undefined) throw new CliError('usage', `${twice} is given twice; keep one`)
  return all
}

/** Whether ports can be published: a node on another's or the host's network has none of its own. */
export const canPublish = (network: string | undefined): boolean =>
  network === undefined || !/^(host|none|container:.*)$/.test(network)

/**
 * What the node publishes besides its gossip: what the user asked for, and the `ports` of its
 * children, except those that the user published otherwise.
 */
export const servicePublications = (
  asked: readonly PortPublication[],
  { children }: Pick<Settings, 'children'>,
): PortPublication[] => {
  const ofChildren = children
    .flatMap(({ ports }) => ports)
    .map(({ container, protocol, host, address }) => ({
      port: `${container}/${protocol}`,
      binding: { ...(address && { HostIp: address }), HostPort: host ? String(host) : '' },
    }))
  const isAsked = (port: string): boolean => asked.some((one) => one.port === port)
  return [...asked, ...ofChildren.filter(({ port }) => !isAsked(port))]
}

/** Gossip has the same port inside and outside, since Serf advertises only one. */
export const gossipPublications = (port: number): PortPublication[] =>
  ['tcp', 'udp'].map((protocol) => ({
    port: `${port}/${protocol}`,
    binding: { HostPort: String(port) },
  }))

/** The channel between agents; the node finds out its outside port and advertises it. */
export const peerPublication = (inside: number, outside: number): PortPublication => ({
  port: `${inside}/tcp`,
  binding: { HostPort: String(outside) },
})
