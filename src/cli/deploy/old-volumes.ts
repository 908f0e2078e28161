import { LABEL } from '../../children/labels.ts'
import { findOwnedVolumes } from '../../children/own-volumes.ts'
import type { ContainerInspect } from '../../docker/client.ts'
import type { NodeRunSpec } from '../run/docker-run-line.ts'

/**
 * The node with the anonymous volumes that the container of its predecessor has from nobody else, unless
 * something else is mounted in their places.
 */
export const inheritAnonymousVolumes = <Node extends Pick<NodeRunSpec, 'volumes' | 'labels'>>(
  node: Node,
  old: Pick<ContainerInspect, 'Mounts' | 'HostConfig' | 'Config'>,
): Node => {
  const taken = new Set(node.volumes.flatMap((volume) => volume.split(':')[1] ?? []))
  const own = findOwnedVolumes(old).filter(({ target }) => !taken.has(target))
  if (own.length === 0) return node
  const places = new Set(own.map(({ target }) => target))
  return {
    ...node,
    volumes: [
      ...node.volumes.filter((volume) => !places.has(volume)),
      ...own.map(({ name, target }) => `${name}:${target}`),
    ],
    // By which the next one knows that nobody has asked for them by name.
    labels: [...node.labels, `${LABEL.inherited}=${own.map(({ name }) => name).join(',')}`],
  }
}
