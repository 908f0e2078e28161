import type { ContainerCreate, PortMap } from '../../../drivers/docker/container-types.ts'
import { LABEL } from '../../../runtime/labels.ts'
import {
  networkAliases,
  type ReplicaEnvironment,
  serviceContainerBody,
} from '../../../runtime/replicas/replica-container.ts'
import type { ServiceSpec } from '../../../spec/service/service-spec.ts'
import { SLUG_LABEL } from './one-offs.ts'

export type OneOff = {
  project: string
  service: string
  /** With the overrides of the command line. */
  spec: ServiceSpec
  /** 64 random hex digits. */
  slug: string
  name?: string | undefined
  tty: boolean
  interactive: boolean
  autoRemove: boolean
  useAliases: boolean
}

/** A container with the service's settings that is no replica: no proxy sends it connections. */
export const oneOffContainer = (
  oneOff: OneOff,
  environment: Omit<ReplicaEnvironment, 'takenNames'>,
): { name: string; body: ContainerCreate; networks: ServiceSpec['networks'] } => {
  const { project, service, spec, slug, tty, interactive, useAliases } = oneOff
  const body = serviceContainerBody(oneOff, environment)
  const PortBindings = toPortBindings(spec)
  const published = Object.fromEntries(Object.keys(PortBindings).map((port) => [port, {}]))
  const hasAliases = useAliases && spec.host.NetworkMode === undefined
  return {
    name: oneOff.name ?? `${project}-${service}-run-${slug.slice(0, 12)}`,
    body: {
      ...body,
      Tty: tty,
      OpenStdin: interactive,
      StdinOnce: interactive,
      ExposedPorts: { ...body.ExposedPorts, ...published },
      Labels: {
        ...body.Labels,
        'com.docker.compose.oneoff': 'True',
        [SLUG_LABEL]: slug,
        [LABEL.oneOff]: `${project}/${service}`,
      },
      HostConfig: { ...body.HostConfig, PortBindings, AutoRemove: oneOff.autoRemove },
      ...(hasAliases && { NetworkingConfig: networkAliases(project, [service, ...spec.aliases]) }),
    },
    networks: spec.networks.map(({ name, aliases }) => ({
      name,
      aliases: useAliases ? aliases : [],
    })),
  }
}

/** Docker publishes the ports that the proxy would publish for a replica. */
const toPortBindings = ({ host, ports }: ServiceSpec): PortMap => {
  const bindings: PortMap = { ...host.PortBindings }
  for (const { target, published = '', address } of ports) {
    const key = `${target}/tcp`
    const binding = { HostPort: published, ...(address !== undefined && { HostIp: address }) }
    bindings[key] = [...(bindings[key] ?? []), binding]
  }
  return bindings
}
