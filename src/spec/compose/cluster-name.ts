export const CLUSTER_NAME = /^[a-z0-9][a-z0-9_-]{0,62}$/

export const CLUSTER_NAME_RULE = 'up to 63 lowercase letters, digits, - and _, and not "default"'

/** The name is also that of a file, and a value of `--context`. */
export const isClusterName = (name: string): boolean =>
  CLUSTER_NAME.test(name) && name !== 'default'

/** `NAME/ID`, on every host, so that it outlives any of them. */
export const CLUSTER_LABEL = 'serfnode.cluster'

export const LOGIN_LABEL = 'serfnode.ssh'

/** `id` is random and public. It tells two clusters of one name apart. */
export type ClusterIdentity = { name: string; id: string }

type LabelledHost = { labels?: Readonly<Record<string, string>> | undefined }

export const formatClusterLabel = ({ name, id }: ClusterIdentity): string => `${name}/${id}`

const parseClusterLabel = ({ labels }: LabelledHost): ClusterIdentity[] => {
  const [, name = '', id] = /^(.+)\/([0-9a-f]{16})$/.exec(labels?.[CLUSTER_LABEL] ?? '') ?? []
  return id && isClusterName(name) ? [{ name, id }] : []
}

/** Undefined for a cluster without a name. If two users named it at once, most hosts decide. */
export const findClusterIdentity = (
  hosts: readonly LabelledHost[],
): ClusterIdentity | undefined => {
  const all = hosts.flatMap(parseClusterLabel)
  const count = ({ id }: ClusterIdentity): number => all.filter((each) => each.id === id).length
  return all.toSorted((a, b) => count(b) - count(a) || a.id.localeCompare(b.id))[0]
}
