import type { ContainerInspect } from '../../drivers/docker/container-types.ts'

/** A container as the node's JSON files describe it. `id` is the member name of the node. */
export type ContainerDocument = { id: string; inspect: object }

/** The node's /me.json, which its children see as /serfnode/parent.json. */
export const nodeDocument = (memberId: string, node: ContainerInspect): ContainerDocument => ({
  id: memberId,
  inspect: withoutEnv(node),
})

/** A child's /me.json. It shows the node's network, which the child shares. */
export const childDocument = (
  memberId: string,
  child: ContainerInspect,
  node: ContainerInspect,
): ContainerDocument => ({
  id: memberId,
  inspect: { ...withoutEnv(child), NetworkSettings: node.NetworkSettings },
})

/** The node's /children_by_name.json. */
export const childrenByName = (
  memberId: string,
  children: readonly ContainerInspect[],
  node: ContainerInspect,
): Record<string, ContainerDocument> =>
  Object.fromEntries(
    children
      .map(
        (child) => [child.Name.replace(/^\//, ''), childDocument(memberId, child, node)] as const,
      )
      .sort(([a], [b]) => (a < b ? -1 : 1)),
  )

/** The environment may hold secrets. */
const withoutEnv = (inspect: ContainerInspect): object => {
  const { Env: _, ...config } = inspect.Config
  return { ...inspect, Config: config }
}
