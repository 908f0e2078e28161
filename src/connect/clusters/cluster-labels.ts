// A cluster keeps its name and its hosts' ssh logins in labels of the hosts. Nodes of every release
// store and replicate those, and only the control socket may write them.

import type { SshAddress } from '../../drivers/docker/endpoint/ssh-args.ts'
import { isClusterName } from '../../spec/compose/cluster-name.ts'
import { UPGRADE_LABEL } from '../../spec/service/capabilities.ts'
import type { HostView } from '../../views/placement-view.ts'
import { parseLogin } from './ssh-logins.ts'

/** `NAME/ID`, on every host, so that it outlives any of them. */
export const CLUSTER_LABEL = 'serfnode.cluster'
export const LOGIN_LABEL = 'serfnode.ssh'

/** `id` is random and public. It tells two clusters of one name apart. */
export type ClusterIdentity = { name: string; id: string }

type LabelledHost = Pick<HostView, 'labels'>

export const formatClusterLabel = ({ name, id }: ClusterIdentity): string => `${name}/${id}`

const parseClusterLabel = ({ labels }: LabelledHost): ClusterIdentity[] => {
  const [, name = '', id] = /^(.+)\/([0-9a-f]{16})$/.exec(labels[CLUSTER_LABEL] ?? '') ?? []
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

export const findRecordedLogin = ({ labels }: LabelledHost): SshAddress | undefined =>
  parseLogin(labels[LOGIN_LABEL])

const OWN_LABELS = [CLUSTER_LABEL, LOGIN_LABEL, UPGRADE_LABEL]

export const pickUserLabels = (labels: HostView['labels']): Record<string, string> =>
  Object.fromEntries(Object.entries(labels).filter(([key]) => !OWN_LABELS.includes(key)))

/** As `KEY=VALUE`. */
export const listUserLabels = (labels: HostView['labels']): string[] =>
  Object.entries(pickUserLabels(labels)).map((pair) => pair.join('='))
