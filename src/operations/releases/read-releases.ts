import type { HostClient } from '../../connect/api/host-client.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { GitState } from '../../scheduler/releases/release.ts'
import {
  DEPLOYS_CAPABILITY,
  LIFECYCLE_CAPABILITY,
  RELEASES_CAPABILITY,
} from '../../spec/service/capabilities.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import type { ReleaseView } from '../../views/release-view.ts'
import type { OperationContext } from '../context.ts'

const ownHostHas =
  (capability: string) =>
  ({ self, hosts }: Pick<PlacementView, 'self' | 'hosts'>): boolean =>
    hosts.some(({ id, capabilities = [] }) => id === self && capabilities.includes(capability))

/** Whether the node that answers keeps a history. An older one refuses its routes and fields. */
export const keepsReleases = ownHostHas(RELEASES_CAPABILITY)

export const keepsDeploys = ownHostHas(DEPLOYS_CAPABILITY)

export const queuesRollbacks = ownHostHas(LIFECYCLE_CAPABILITY)

/** Throws CommandError `conflict` on an older node. `lack` is what it does not do: `keeps no history`. */
export const requireHistory = (
  cluster: Pick<PlacementView, 'self' | 'hosts'>,
  lack: string,
  isSupported = keepsReleases,
): void => {
  if (isSupported(cluster)) return
  throw new CommandError('conflict', `the node of this host is of an older version, and ${lack}`, {
    hint: 'update it with: serfnode upgrade; or run this command on a host that is upgraded',
  })
}

/** By project and service, and the newest first. Check `keepsReleases` before. */
export const readReleases = async (
  host: Pick<HostClient, 'get'>,
  filter: { project?: string; service?: string } = {},
): Promise<readonly ReleaseView[]> => (await host.get('/v1/releases', filter)).releases

/** The field by which a request tells the history who made it. */
export const describeCaller = ({ env }: Pick<OperationContext, 'env'>): { user?: string } => {
  const user = env['SUDO_USER'] || env['USER'] || env['LOGNAME']
  return user ? { user: user.slice(0, 64) } : {}
}

/** The fields of an `up` that are only for the history. */
export type DeploySource = {
  user?: string
  git?: GitState | undefined
  removed?: readonly string[]
}

/** Leaves out what an older node would refuse. */
export const describeDeploySource = (
  cluster: Pick<PlacementView, 'self' | 'hosts'>,
  { git, removed }: DeploySource,
  context: Pick<OperationContext, 'env'>,
): DeploySource => ({
  ...(keepsReleases(cluster) && describeCaller(context)),
  ...(keepsDeploys(cluster) && { git, ...(removed?.length && { removed }) }),
})
