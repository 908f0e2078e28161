import { resolve } from 'node:path'
import { CommandError } from '../../lib/command-error.ts'
import type { Settings } from '../../spec/types.ts'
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

type ShellContext = { cwd: string; env: NodeJS.ProcessEnv }

const RESTART = /^(no|always|unless-stopped|on-failure(:\d+)?)$/

/** Builds a node's spec from the command-line options alone. Throws CommandError `usage`. */
export const desiredNode = (options: NodeRunOptions, shell: ShellContext): NodeRunSpec => {
  const { image, yaml, name, network, restart, privileged, volume = [], publish = [] } = options
  if (!RESTART.test(restart)) {
    throw new CommandError(
      'usage',
      `--restart ${restart}: expected no, on-failure[:N], always or unless-stopped`,
    )
  }
  if (name !== undefined && !/^[a-zA-Z0-9][a-zA-Z0-9_.-]+$/.test(name)) {
    throw new CommandError(
      'usage',
      `--name ${name}: expected two or more letters, digits, _ . and -`,
    )
  }
  return {
    image,
    ...(name !== undefined && { name }),
    ...(network !== undefined && { network }),
    ...(yaml !== undefined && { yaml: resolve(shell.cwd, yaml) }),
    restart,
    ...(privileged && { privileged }),
    env: toEnvEntries(options, shell.env),
    // As in Docker's client, a source that starts with a dot is relative to the working directory.
    volumes: volume.map((mount) => {
      const [source = '', ...rest] = mount.split(':')
      return source.startsWith('.') && rest.length > 0
        ? [resolve(shell.cwd, source), ...rest].join(':')
        : mount
    }),
    publish: publish.flatMap(parsePublish),
    labels: options.label ?? [],
  }
}

const toEnvEntries = (options: NodeRunOptions, env: NodeJS.ProcessEnv): string[] => {
  const fromFlags = [
    ['ROLE', options.role],
    ['PEER', options.peer?.join(',')],
    ['SERFNODE_CLUSTER', options.cluster],
  ].flatMap(([name, value]) => (value === undefined ? [] : [`${name}=${value}`]))
  const fromEnvOption = (options.env ?? []).flatMap((entry) => {
    if (/^[^=\s]+=/.test(entry)) return [entry]
    if (/[=\s]/.test(entry) || entry === '') {
      throw new CommandError('usage', `--env ${JSON.stringify(entry)}: expected NAME=VALUE or NAME`)
    }
    const value = env[entry]
    return value === undefined ? [] : [`${entry}=${value}`]
  })
  const entries = [...fromFlags, ...fromEnvOption]
  const names = entries.map((entry) => entry.slice(0, entry.indexOf('=')))
  const duplicate = names.find((name, index) => names.indexOf(name) !== index)
  if (duplicate !== undefined)
    throw new CommandError('usage', `${duplicate} is given twice; keep one`)
  return entries
}

/** A container on the host's network, on another container's or on none cannot publish ports. */
export const canPublish = (network: string | undefined): boolean =>
  network === undefined || !/^(host|none|container:.*)$/.test(network)

/**
 * The ports that a node publishes for its services: those given with `-p`, and the `ports` of its
 * children unless `-p` already covers them.
 */
export const servicePublications = (
  requested: readonly PortPublication[],
  { children }: Pick<Settings, 'children'>,
): PortPublication[] => {
  const childPorts = children
    .flatMap(({ ports }) => ports)
    .map(({ container, protocol, host, address }) => ({
      port: `${container}/${protocol}`,
      binding: { ...(address && { HostIp: address }), HostPort: host ? String(host) : '' },
    }))
  const isRequested = (port: string): boolean =>
    requested.some((publication) => publication.port === port)
  return [...requested, ...childPorts.filter(({ port }) => !isRequested(port))]
}

/** Gossip uses the same port in the container and on the host, because Serf advertises only one. */
export const gossipPublications = (port: number): PortPublication[] =>
  ['tcp', 'udp'].map((protocol) => ({
    port: `${port}/${protocol}`,
    binding: { HostPort: String(port) },
  }))

/** A TCP port between agents. The node discovers the host port and advertises it. */
export const peerPublication = (containerPort: number, hostPort: number): PortPublication => ({
  port: `${containerPort}/tcp`,
  binding: { HostPort: String(hostPort) },
})
