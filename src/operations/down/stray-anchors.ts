import type { HostClient } from '../../connect/api/host-client.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { splitServiceKey } from '../../lib/replica-key.ts'
import { listAnchors, removeAnchor } from '../../runtime/volumes/anchors/anchor-container.ts'
import { parseCopyName } from '../../spec/service/volume-copies.ts'

/** Removes the anchors of a project, or of its services `names`, that no node knows about any more. */
export const removeStrayAnchors = async (
  project: string,
  names: readonly string[] | undefined,
  {
    docker,
    host,
  }: {
    docker: Pick<Docker, 'listContainers' | 'removeContainer'>
    host: Pick<HostClient, 'hosts'> | undefined
  },
): Promise<void> => {
  const anchors = (await listAnchors(docker)).filter(({ service = '' }) => {
    const [owner, name] = splitServiceKey(service)
    return owner === project && (names?.includes(name) ?? true)
  })
  if (anchors.length === 0) return
  const { volumes = [] } = (await host?.hosts()) ?? {}
  for (const anchor of anchors) {
    const original = parseCopyName(anchor.volume)?.volume ?? anchor.volume
    const isShared = volumes.some(({ name, state }) => name === original && state === 'used')
    if (!isShared) await removeAnchor(docker, anchor)
  }
}
