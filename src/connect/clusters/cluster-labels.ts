// A cluster keeps its name and its hosts' ssh logins in labels of the hosts. Nodes of every release
// store and replicate those, and only the control socket may write them.

import type { SshAddress } from '../../drivers/docker/endpoint/ssh-args.ts'
import { CLUSTER_LABEL, LOGIN_LABEL } from '../../spec/compose/cluster-name.ts'
import { isRebootLabel } from '../../spec/settings/reboot-labels.ts'
import { UPGRADE_LABEL } from '../../spec/versions/upgrade-grace.ts'
import type { HostView } from '../../views/placement-view.ts'
import { parseLogin } from './ssh-logins.ts'

export const findRecordedLogin = ({ labels }: Pick<HostView, 'labels'>): SshAddress | undefined =>
  parseLogin(labels[LOGIN_LABEL])

const OWN_LABELS = [CLUSTER_LABEL, LOGIN_LABEL, UPGRADE_LABEL]

export const pickUserLabels = (labels: HostView['labels']): Record<string, string> =>
  Object.fromEntries(
    Object.entries(labels).filter(([key]) => !OWN_LABELS.includes(key) && !isRebootLabel(key)),
  )

/** As `KEY=VALUE`. */
export const listUserLabels = (labels: HostView['labels']): string[] =>
  Object.entries(pickUserLabels(labels)).map((pair) => pair.join('='))
