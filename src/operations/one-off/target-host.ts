import type { HostClient } from '../../connect/api/host-client.ts'
import { localRegistryLogins } from '../../connect/engine/connect.ts'
import { connectHostEngine, isHostReachable } from '../../connect/engine/host-engines.ts'
import { requireHostNode } from '../../connect/nodes/find-host.ts'
import type { ContainerInspect, Docker } from '../../drivers/docker/client.ts'
import { createWaker } from '../../lib/async.ts'
import { CommandError } from '../../lib/command-error.ts'
import { SILENT_LOG } from '../../lib/log.ts'
import type { Progress } from '../../lib/terminal/progress.ts'
import { createImageFetcher } from '../../runtime/images/image-fetcher.ts'
import { fetchCopy } from '../../runtime/mounts/transfer-copy.ts'
import { ensureHostNetwork } from '../../runtime/replicas/host-network.ts'
import { defaultLogConfig } from '../../runtime/replicas/log-config.ts'
import type { ReplicaEnvironment } from '../../runtime/replicas/replica-container.ts'
import { findRequiredImage } from '../../runtime/replicas/required-images.ts'
import type { ImageIdentity } from '../../spec/service/image-identity.ts'
import { specCopies } from '../../spec/service/mounted-paths.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import type { OperationContext } from '../context.ts'
import type { OneOff } from './one-off-container.ts'

/** The host on which a one-off container runs. */
export type TargetHost = {
  id: string
  name: string
  isLocal: boolean
  docker: Docker
  node: ContainerInspect
}

type FetchDeps = { host: HostClient; progress: Progress; context: Pick<OperationContext, 'env'> }

/** How often an image fetch is looked at when it reports nothing. */
const FETCH_POLL_MS = 1_000

/** Asks the scheduler, which refuses if the host with the service's data is unreachable. */
export const chooseTargetHost = async (
  host: HostClient,
  { project, service, spec }: Pick<OneOff, 'project' | 'service' | 'spec'>,
  usesLocalPath: boolean,
): Promise<TargetHost> => {
  const body = { service, spec, uses_local_path: usesLocalPath }
  const chosen = await host.post(`/v1/projects/${project}/place`, body)
  const { id, name, is_local: isLocal } = chosen
  const docker = isLocal ? host.docker : connectHostEngine(host, chosen)
  return { id, name, isLocal, docker, node: await requireHostNode(docker, name) }
}

/** What the host's node gives to each container of a service. Fetches the image if it is missing. */
export const prepareTargetHost = async (
  target: TargetHost,
  spec: ServiceSpec,
  deps: FetchDeps,
): Promise<Omit<ReplicaEnvironment, 'takenNames'>> => {
  const provide = async (key: string, identity: ImageIdentity): Promise<[string, string]> => [
    key,
    (await findRequiredImage(target.docker, identity)) ??
      (await fetchImage(target, identity, deps)),
  ]
  const [subnet, ...images] = await Promise.all([
    ensureHostNetwork(target.docker),
    provide(spec.version, spec),
    ...specCopies(spec).map((copy) => provide(copy.image_id, copy)),
  ])
  return {
    dns: subnet.node,
    logConfig: defaultLogConfig(target.node),
    images: new Map(images),
  }
}

const fetchImage = async (
  target: TargetHost,
  image: ImageIdentity,
  { host, progress, context }: FetchDeps,
): Promise<string> => {
  const { self, hosts } = await host.hosts()
  const sources = hosts
    .filter((other) => other.id !== target.id && isHostReachable(other))
    .map((other) => ({
      name: other.name,
      docker: other.id === self ? host.docker : connectHostEngine(host, other),
    }))
  const wake = createWaker()
  const fetcher = createImageFetcher({
    docker: target.docker,
    remoteEngines: () => sources,
    findLogin: (digest) => localRegistryLogins(context.env).forImage(digest),
    fetchCopy: (hash, control) =>
      fetchCopy(hash, { docker: target.docker, remoteEngines: () => sources, ...control }),
    onChange: wake.now,
    log: SILENT_LOG,
    signal: host.signal,
  })
  try {
    for (;;) {
      const name = await findRequiredImage(target.docker, image)
      const [fetch] = (
        name === undefined ? fetcher.sync([image]) : fetcher.sync([], [image])
      ).values()
      if (name !== undefined && !fetch) return name
      if (fetch?.isStuck)
        throw new CommandError('failed', `${target.name} could not get ${fetch.description}`)
      if (fetch) progress.update(`${target.name}: fetching ${fetch.description}`)
      await wake.next(FETCH_POLL_MS, host.signal)
      host.signal.throwIfAborted()
    }
  } finally {
    fetcher.sync([])
  }
}
