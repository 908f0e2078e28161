// What a node inherits from the node that it replaces: its name, its token and its anonymous
// volumes.

import type { NodeOnEngine } from '../../connect/nodes/nodes.ts'
import type { ContainerInspect, Docker } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { LABEL } from '../../runtime/labels.ts'
import { findOwnedVolumes } from '../../runtime/volumes/owned-volumes.ts'
import { parseBind } from '../../spec/container/parse-bind.ts'
import type { Settings } from '../../spec/types.ts'
import { requestToken } from '../deploy/cluster-token.ts'
import type { NodeRunSpec } from '../run-node/docker-run-line.ts'

/**
 * Keeps the old node's name, which programs on other nodes may use, unless the role or NODE_NAME
 * says otherwise.
 */
export const inheritName = <Spec extends Pick<NodeRunSpec, 'env'>>(
  node: Spec,
  {
    settings,
    old,
  }: { settings: Pick<Settings, 'node_name' | 'role'>; old: NodeOnEngine | undefined },
): Spec => {
  const { name, role } = old?.boot ?? {}
  const isDifferentNode = name === undefined || role !== settings.role
  if (isDifferentNode || settings.node_name !== undefined) return node
  return { ...node, env: [...node.env, `NODE_NAME=${name}`] }
}

/** Leaves out anonymous volumes, whose entry is only a target. */
const listMountedTargets = ({ volumes }: Pick<NodeRunSpec, 'volumes'>): string[] =>
  volumes.filter((volume) => volume.includes(':')).map((volume) => parseBind(volume).target)

/** Where a node looks for its token by default. Only root can read it there. */
export const TOKEN_FILE = 'run/secrets/serfnode_token'

/**
 * Passes on the old node's token, unless the new one is to join another cluster. The new node could
 * find the secret on the engine, but not the addresses of the members on other hosts.
 */
export const inheritToken = async <Spec extends Pick<NodeRunSpec, 'files' | 'env' | 'volumes'>>(
  docker: Docker,
  node: Spec,
  { settings, old }: { settings: Settings; old: NodeOnEngine | undefined },
): Promise<Spec> => {
  const hasTokenFile = node.files?.some(({ name }) => name === TOKEN_FILE) ?? false
  // The file cannot be written if it or a parent directory is mounted.
  const isMounted = listMountedTargets(node).some((target) =>
    `/${TOKEN_FILE}/`.startsWith(`${target}/`),
  )
  const hasJoinVariable = node.env.some((entry) => /^(PEER|SERFNODE_TOKEN(_FILE)?)=/.test(entry))
  const isSameCluster = old?.boot?.cluster === settings.cluster
  if (hasTokenFile || isMounted || hasJoinVariable || !old || !isSameCluster) return node
  const result = await requestToken(docker, old.containerId).catch((error: unknown) => {
    // The old node is not running, so the new one asks the engine's other nodes, like any new node.
    if (!isDockerError(error)) throw error
  })
  const token = result?.exitCode === 0 ? result.stdout.trim() : ''
  if (token === '') return node
  const file = { name: TOKEN_FILE, content: `${token}\n`, mode: 0o400 }
  return { ...node, files: [...(node.files ?? []), file] }
}

/** Mounts the old node's own anonymous volumes, except where the new node mounts something else. */
export const inheritAnonymousVolumes = <Spec extends Pick<NodeRunSpec, 'volumes' | 'labels'>>(
  node: Spec,
  old: Pick<ContainerInspect, 'Mounts' | 'HostConfig' | 'Config'>,
): Spec => {
  const mountedTargets = new Set(listMountedTargets(node))
  const inherited = findOwnedVolumes(old).filter(({ target }) => !mountedTargets.has(target))
  if (inherited.length === 0) return node
  const inheritedTargets = new Set(inherited.map(({ target }) => target))
  return {
    ...node,
    volumes: [
      ...node.volumes.filter((volume) => !inheritedTargets.has(volume)),
      ...inherited.map(({ name, target }) => `${name}:${target}`),
    ],
    // The label tells the next successor that these volumes are anonymous although they are mounted
    // by name.
    labels: [...node.labels, `${LABEL.inherited}=${inherited.map(({ name }) => name).join(',')}`],
  }
}
