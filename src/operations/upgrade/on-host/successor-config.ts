// The container that replaces a host's node: the same one, however it was made, with another image. Pure.

import type { ContainerCreate, ContainerInspect } from '../../../drivers/docker/client.ts'
import {
  type EndpointOptions,
  toEndpointSettings,
} from '../../../drivers/docker/endpoint-settings.ts'
import { LABEL } from '../../../runtime/labels.ts'
import { REPLICA_NETWORK } from '../../../runtime/replicas/replica-network.ts'
import { findOwnedVolumes } from '../../../runtime/volumes/owned-volumes.ts'
import { parseBind } from '../../../spec/container/parse-bind.ts'
import { SERFNODE_IMAGE } from '../../base-image/base-image.ts'

type Succession = {
  /** Without NODE_NAME, a node's name has its container's id in it. */
  nodeName: string | undefined
  /** The fingerprints of the two images. */
  from: string | undefined
  to: string
}

/** A container inherits these from its image. */
const IMAGE_LABEL = /^(io\.serfnode\.(image|content|inputs|packages)$|org\.opencontainers\.image\.)/

export const readVariable = ({ Config }: ContainerInspect, name: string): string | undefined =>
  Config.Env.find((entry) => entry.startsWith(`${name}=`))?.slice(name.length + 1)

export const successorConfig = (old: ContainerInspect, succession: Succession): ContainerCreate => {
  const { Hostname, MacAddress: _, Entrypoint: __, Env, Labels, ...config } = old.Config
  const { NetworkMode, Binds, Mounts = [] } = old.HostConfig
  const { nodeName } = succession
  const volumes = findOwnedVolumes(old)
  const isInherited = (path: string | undefined) => volumes.some(({ target }) => target === path)
  const endpoint = listEndpoints(old).get(NetworkMode)
  const hasOwnHostname = Hostname && !old.Id.startsWith(Hostname) && !NetworkMode.includes(':')
  return {
    ...config,
    ...(hasOwnHostname && { Hostname }),
    Image: SERFNODE_IMAGE,
    Env: [
      // Podman's own variable.
      ...Env.filter((entry) => entry !== `HOSTNAME=${Hostname}`),
      ...(nodeName && !readVariable(old, 'NODE_NAME') ? [`NODE_NAME=${nodeName}`] : []),
    ],
    Labels: {
      ...Object.fromEntries(Object.entries(Labels).filter(([key]) => !IMAGE_LABEL.test(key))),
      ...(volumes.length > 0 && { [LABEL.inherited]: volumes.map(({ name }) => name).join(',') }),
      ...upgradeLabels(Labels, succession),
    },
    HostConfig: {
      ...old.HostConfig,
      Binds: [
        ...(Binds ?? []).filter((bind) => !isInherited(parseBind(bind).target)),
        ...volumes.map(({ name, target }) => `${name}:${target}`),
      ],
      Mounts: Mounts.filter(({ Target }) => !isInherited(Target)),
    },
    ...(endpoint && {
      NetworkingConfig: { EndpointsConfig: { [NetworkMode]: toEndpointSettings(endpoint) } },
    }),
  }
}

const upgradeLabels = (labels: Record<string, string>, { from = '', to }: Succession) =>
  LABEL.deployed in labels && {
    [LABEL.upgradedFrom]: labels[LABEL.upgradedFrom] ?? from,
    [LABEL.upgradedTo]: to,
  }

/** The user's networks, by name. The node joins that of the services by itself. */
export const listEndpoints = ({
  Id,
  NetworkSettings,
}: ContainerInspect): Map<string, EndpointOptions> =>
  new Map(
    Object.entries(NetworkSettings.Networks)
      .filter(([name]) => ![REPLICA_NETWORK, 'bridge', 'podman', 'host', 'none'].includes(name))
      .map(([name, { IPAMConfig, Aliases }]) => [
        name,
        {
          address: IPAMConfig?.IPv4Address,
          address6: IPAMConfig?.IPv6Address,
          aliases: Aliases?.filter((alias) => alias !== Id.slice(0, 12)),
        },
      ]),
  )
