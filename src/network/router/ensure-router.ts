import { hasCause } from '../../drivers/docker/causes.ts'
import type { ContainerInspect, Docker } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { ensureHelper, startHelper } from '../../drivers/docker/helpers/lifecycle.ts'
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

/** Returns the running router. It keeps `existing` unless that is outdated or cannot start. */
export const ensureRouter = (
  docker: EnsureRouterDocker,
  name: string,
  spec: RouterSpec,
  existing: ContainerInspect | undefined,
): Promise<ContainerInspect> =>
  ensureHelper(docker, {
    existing,
    isOwn: (labels) => ROUTER_VERSION_LABEL in labels,
    nameTakenError: () =>
      new NetworkError('router', `another container has the name ${name}; rename or remove it`),
    tryKeep: (router) =>
      isCurrent(router, spec) && (router.State.Running || tryStart(docker, router.Id)),
    removesVolumes: true,
    start: () => create(docker, name, spec, { tun: true, ipv6: true }),
  })

const hasUsableVersion = (router: ContainerInspect): boolean =>
  router.Config.Labels[ROUTER_VERSION_LABEL] === ROUTER_VERSION

const isCurrent = (router: ContainerInspect, { uplink }: RouterSpec) => {
  const endpoint = router.NetworkSettings.Networks[uplink.network]
  // Podman does not report the requested address, and a stopped container has no other.
  const address = endpoint?.IPAMConfig?.IPv4Address || endpoint?.IPAddress || uplink.address
  return hasUsableVersion(router) && endpoint !== undefined && address === uplink.address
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
  try {
    return await startHelper(docker, {
      name,
      config: routerContainerConfig(spec, features),
      removesVolumes: true,
      // The next attempt starts it again.
      staysAfter: (error) => findMissingFeature(error) === undefined,
    })
  } catch (error) {
    const missing = findMissingFeature(error)
    if (missing === undefined || !features[missing]) throw error
    return create(docker, name, spec, { ...features, [missing]: false })
  }
}

const findMissingFeature = (error: unknown): keyof HostFeatures | undefined => {
  if (hasCause(error, 'no-tun-device')) return 'tun'
  return hasCause(error, 'no-ipv6') ? 'ipv6' : undefined
}
