import { posix } from 'node:path'
import { STATE_DIR } from '../../../cluster/secret/secret-file.ts'
import type { ContainerCreate, ContainerInspect, Docker } from '../../../drivers/docker/client.ts'
import { findHostPath } from '../../../runtime/volumes/shareable-mounts.ts'
import { TOKEN_FILE } from '../../replace-node/inherit.ts'
import { listEndpoints } from './successor-config.ts'

const FOLDERS = [STATE_DIR, '/handlers']
const FILES = [
  `/${TOKEN_FILE}`,
  '/serfnode.yml',
  '/run/secrets/docker_config',
  '/root/.docker/config.json',
]

/** `old` must be stopped, so that its state is final. Resolves to the id of the new node. */
export const startSuccessor = async (
  docker: Docker,
  old: ContainerInspect,
  config: ContainerCreate,
): Promise<string> => {
  const { Id: id } = await docker.createContainer(old.Name.slice(1), config)
  for (const [network, endpoint] of listEndpoints(old)) {
    if (network !== old.HostConfig.NetworkMode) await docker.connectNetwork(network, id, endpoint)
  }
  await copyOwnFiles(docker, old, id)
  await docker.startContainer(id)
  return id
}

/** What a node reads, and has in its container instead of in a mount. */
const copyOwnFiles = async (docker: Docker, old: ContainerInspect, id: string): Promise<void> => {
  const isOwn = (path: string): boolean => findHostPath(path, old.Mounts) === undefined
  for (const path of FOLDERS.filter(isOwn)) {
    const hasMounts = old.Mounts.some(({ Destination }) => Destination.startsWith(`${path}/`))
    if ((hasMounts && path !== STATE_DIR) || !(await docker.statPath(old.Id, path))) continue
    await docker.putArchive(id, posix.dirname(path), await docker.getArchive(old.Id, path))
  }
  const named = old.Config.Env.flatMap(
    (entry) => /^SERFNODE_\w+_FILE=(\/.+)$/.exec(entry)?.[1] ?? [],
  )
  for (const path of [...FILES, ...named].filter(isOwn)) {
    const content = await docker.readFile(old.Id, path)
    if (content !== undefined)
      await docker.writeFiles(id, '/', [{ name: path.slice(1), content, mode: 0o400 }])
  }
}
