import type { ContainerInspect } from '../../drivers/docker/client.ts'
import { normalizeMountPath } from '../../runtime/volumes/mount-path.ts'
import { SHARED_DIR } from '../../runtime/volumes/owned-volumes.ts'
import type { Settings } from '../../spec/types.ts'
import type { NodeRunSpec } from '../run/docker-run-line.ts'
import { GOSSIP_PORT } from '../run/gossip-port.ts'
import { formatPublish } from '../run/publish.ts'

type Old = Pick<ContainerInspect, 'Mounts' | 'HostConfig' | 'Config'> & {
  /** The variables of its image, which nobody gave as options. */
  imageEnv: readonly string[]
}

/** The command itself chooses these, or hands over what they stood for. */
const OURS = ['NODE_NAME', 'SERF_PORT', 'PEER', 'SERFNODE_TOKEN', 'SERFNODE_TOKEN_FILE']
/** Podman sets these in every container. */
const PODMANS = ['container', 'HOME', 'HOSTNAME', 'TERM']
const USUAL_NETWORKS = ['', 'default', 'bridge']

const nameOf = (variable: string): string => variable.split('=')[0] ?? ''

/**
 * The options of `docker run` that the old container had and its successor lacks. A forgotten `-v` starts a
 * database without its data. Variables have no values here, since these may be secrets.
 */
export const findDroppedOptions = (
  old: Old,
  node: NodeRunSpec,
  settings: Pick<Settings, 'peer_port' | 'forwarder_port'>,
): string[] => {
  const { NetworkMode = '', Privileged } = old.HostConfig
  const hadNetwork = node.network === undefined && !USUAL_NETWORKS.includes(NetworkMode)
  return [
    ...lostMounts(old, node),
    ...lostPorts(old, node, [settings.peer_port, settings.forwarder_port]),
    ...lostVariables(old, node),
    ...(hadNetwork ? [`--network ${NetworkMode}`] : []),
    ...(Privileged && !node.privileged ? ['--privileged'] : []),
  ]
}

const lostMounts = ({ Mounts }: Old, { volumes, yaml, files = [] }: NodeRunSpec): string[] => {
  const places = [
    SHARED_DIR,
    ...volumes.map((volume) => volume.split(':')[1] ?? volume),
    ...files.map(({ name }) => `/${name}`),
    ...(yaml === undefined ? [] : ['/serfnode.yml']),
  ].map(normalizeMountPath)
  return Mounts.filter(
    ({ Type, Destination }) =>
      Type !== 'tmpfs' && !places.includes(normalizeMountPath(Destination)),
  ).map(({ Name, Source, Destination }) => `-v ${Name || Source}:${Destination}`)
}

const lostPorts = ({ HostConfig, Config }: Old, node: NodeRunSpec, own: number[]): string[] => {
  const gossip = Config.Env?.find((one) => nameOf(one) === 'SERF_PORT')?.split('=')[1]
  const ours = [Number(gossip ?? GOSSIP_PORT), ...own]
  return Object.entries(HostConfig.PortBindings ?? {})
    .filter(([port]) => !ours.includes(Number.parseInt(port, 10)))
    .flatMap(([port, bindings]) => (bindings ?? []).map((binding) => ({ port, binding })))
    .filter(({ port, binding: { HostPort } }) =>
      node.publish.every(
        (one) => one.port !== port || (HostPort && one.binding.HostPort !== HostPort),
      ),
    )
    .map((one) => `-p ${formatPublish(one)}`)
}

const lostVariables = ({ Config, imageEnv }: Old, { env }: NodeRunSpec): string[] => {
  const known = [...OURS, ...PODMANS, ...env.map(nameOf)]
  return (Config.Env ?? [])
    .filter((one) => !imageEnv.includes(one) && !known.includes(nameOf(one)))
    .map((one) => `-e ${nameOf(one)}`)
}
