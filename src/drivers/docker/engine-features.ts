import type { EngineVersion, SystemApi } from './api/system.ts'

/** What an engine can build and store. */
export type EngineFeatures = {
  /** For messages: `Docker 20.10.24`. */
  title: string
  /** Podman has none. */
  hasBuildkit: boolean
  /** Since Docker 23, BuildKit knows named contexts, `shm-size`, `ulimit` and folders of a Git repository. */
  hasRecentBuildkit: boolean
  /** Only this store holds attestations, and several platforms under one name. */
  hasContainerdStore: boolean
}

const DOCKER_23_API_MINOR = 42

export const isPodman = ({ Components }: EngineVersion): boolean =>
  Components?.some(({ Name }) => /podman/i.test(Name)) ?? false

export const readEngineFeatures = async (
  docker: Pick<SystemApi, 'version' | 'info'>,
): Promise<EngineFeatures> => {
  const [version, info] = await Promise.all([docker.version(), docker.info()])
  const isDocker = !isPodman(version)
  return {
    title: `${isDocker ? 'Docker' : 'Podman'} ${version.Version}`,
    hasBuildkit: isDocker,
    hasRecentBuildkit: isDocker && Number(version.ApiVersion.split('.')[1]) >= DOCKER_23_API_MINOR,
    hasContainerdStore: String(info.DriverStatus).includes('io.containerd.snapshotter'),
  }
}
