import { hasCause } from '../../drivers/docker/causes.ts'
import type { ContainerInspect, Docker } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { NetworkError } from '../errors.ts'
import {
  type HostFeatures,
  ROUTER_VERSION,
  ROUTER_VERSION_LABEL,
  type RouterSpec,
  routerContainerConfig,
} from './router-container.ts'

export type EnsureRouterDocker = Pick<
  Docker,
  'inspectContainer' | 'createContainer' | 'startContainer' | 'removeContainer'
>

/** Undefined if there is no such container. */
export const findRouter = (
  docker: EnsureRouterDocker,
  name: string,
): Promise<ContainerInspect | undefined> => docker.inspectContainer(name).catch(ignoreNotFound)

/** Returns the running router. It keeps `existing` unless that is outdated or cannot start. */
export const ensureRouter = async (
  docker: EnsureRouterDocker,
  name: string,
  spec: RouterSpec,
  existing: ContainerInspect | undefined,
): Promise<ContainerInspect> => {
  if (existing && !(ROUTER_VERSION_LABEL in existing.Config.Labels))
    throw new NetworkError('router', `another container has the name ${name}; rename or remove it`)
  if (existing && isCurrent(existing, spec)) {
    if (existing.State.Running) return existing
    if (await tryStart(docker, existing.Id)) return docker.inspectContainer(existing.Id)
  }
  if (existing) await remove(docker, existing.Id)
  return docker.inspectContainer(await create(docker, name, spec, { tun: true, ipv6: true }))
}

const isCurrent = ({ Config, NetworkSettings }: ContainerInspect, { uplink }: RouterSpec) => {
  const endpoint = NetworkSettings.Networks[uplink.network]
  // Podman does not report the requested address, and a stopped container has no other.
  const address = endpoint?.IPAMConfig?.IPv4Address || endpoint?.IPAddress || uplink.address
  return (
    Config.Labels[ROUTER_VERSION_LABEL] === ROUTER_VERSION &&
    endpoint !== undefined &&
    address === uplink.address
  )
}

/** False if the engine refuses, for example because one of the router's networks is gone. */
const tryStart = (docker: EnsureRouterDocker, id: string): Promise<boolean> =>
  docker.startContainer(id).then(
    () => true,
    (error) => {
      if (isDockerError(error) && error.facts['status'] !== undefined) return false
      throw error
    },
  )

/** The node cannot see its host's devices, so it learns from the engine's refusal what is missing. */
const create = async (
  docker: EnsureRouterDocker,
  name: string,
  spec: RouterSpec,
  features: HostFeatures,
): Promise<string> => {
  let id: string | undefined
  try {
    id = (await docker.createContainer(name, routerContainerConfig(spec, features))).Id
    await docker.startContainer(id)
    return id
  } catch (error) {
    const missing = findMissingFeature(error)
    if (missing === undefined || !features[missing]) throw error
    if (id !== undefined) await remove(docker, id)
    return create(docker, name, spec, { ...features, [missing]: false })
  }
}

const findMissingFeature = (error: unknown): keyof HostFeatures | undefined => {
  if (hasCause(error, 'no-tun-device')) return 'tun'
  return hasCause(error, 'no-ipv6') ? 'ipv6' : undefined
}

const remove = (docker: EnsureRouterDocker, id: string): Promise<void> =>
  docker.removeContainer(id, { force: true, volumes: true }).catch(ignoreNotFound)

const ignoreNotFound = (error: unknown): undefined => {
  if (!isDockerError(error, 'not-found')) throw error
}
