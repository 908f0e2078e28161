import type { ContainerInspect } from '../../drivers/docker/client.ts'
import { SHARED_DIR } from '../../runtime/volumes/owned-volumes.ts'
import { normalizeMountPath } from '../../spec/container/mount-path.ts'
import { parseBind } from '../../spec/container/parse-bind.ts'
import type { Settings } from '../../spec/types.ts'
import type { NodeRunSpec } from '../run-node/docker-run-line.ts'
import { GOSSIP_PORT } from '../run-node/gossip-port.ts'
import { formatPublish } from '../run-node/publish.ts'

type PreviousContainer = Pick<ContainerInspect, 'Mounts' | 'HostConfig' | 'Config'> & {
  /** The variables that come from the image rather than from `-e`. */
  imageEnv: readonly string[]
}

/** Variables that the command sets itself, or whose effect it carries over. */
const MANAGED_VARIABLES = [
  'NODE_NAME',
  'SERF_PORT',
  'PEER',
  'SERFNODE_TOKEN',
  'SERFNODE_TOKEN_FILE',
]
/** Podman sets these in every container. */
const PODMAN_VARIABLES = ['container', 'HOME', 'HOSTNAME', 'TERM']
const DEFAULT_NETWORKS = ['', 'default', 'bridge']

const variableName = (variable: string): string => variable.split('=')[0] ?? ''

/**
 * The `docker run` options that the old container had and its successor lacks; a forgotten `-v`
 * would start a database without its data. Variables are listed without values, which may be
 * secrets.
 */
export const findDroppedOptions = (
  previous: PreviousContainer,
  node: NodeRunSpec,
  settings: Pick<Settings, 'peer_port' | 'forwarder_port'>,
): string[] => {
  const { NetworkMode = '', Privileged } = previous.HostConfig
  const hadNetwork = node.network === undefined && !DEFAULT_NETWORKS.includes(NetworkMode)
  return [
    ...droppedMounts(previous, node),
    ...droppedPorts(previous, node, [settings.peer_port, settings.forwarder_port]),
    ...droppedVariables(previous, node),
    ...(hadNetwork ? [`--network ${NetworkMode}`] : []),
    ...(Privileged && !node.privileged ? ['--privileged'] : []),
  ]
}

const droppedMounts = (
  { Mounts }: PreviousContainer,
  { volumes, yaml, files = [] }: NodeRunSpec,
): string[] => {
  const targets = [
    SHARED_DIR,
    ...volumes.map((volume) => parseBind(volume).target),
    ...files.map(({ name }) => `/${name}`),
    ...(yaml === undefined ? [] : ['/serfnode.yml']),
  ].map(normalizeMountPath)
  return Mounts.filter(
    ({ Type, Destination }) =>
      Type !== 'tmpfs' && !targets.includes(normalizeMountPath(Destination)),
  ).map(({ Name, Source, Destination }) => `-v ${Name || Source}:${Destination}`)
}

const droppedPorts = (
  { HostConfig, Config }: PreviousContainer,
  node: NodeRunSpec,
  agentPorts: number[],
): string[] => {
  const gossip = Config.Env?.find((entry) => variableName(entry) === 'SERF_PORT')?.split('=')[1]
  const managedPorts = [Number(gossip ?? GOSSIP_PORT), ...agentPorts]
  return Object.entries(HostConfig.PortBindings ?? {})
    .filter(([port]) => !managedPorts.includes(Number.parseInt(port, 10)))
    .flatMap(([port, bindings]) => (bindings ?? []).map((binding) => ({ port, binding })))
    .filter(({ port, binding: { HostPort } }) =>
      node.publish.every(
        (publication) =>
          publication.port !== port || (HostPort && publication.binding.HostPort !== HostPort),
      ),
    )
    .map((publication) => `-p ${formatPublish(publication)}`)
}

const droppedVariables = (
  { Config, imageEnv }: PreviousContainer,
  { env }: NodeRunSpec,
): string[] => {
  const known = [...MANAGED_VARIABLES, ...PODMAN_VARIABLES, ...env.map(variableName)]
  return (Config.Env ?? [])
    .filter((entry) => !imageEnv.includes(entry) && !known.includes(variableName(entry)))
    .map((entry) => `-e ${variableName(entry)}`)
}
