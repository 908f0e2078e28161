// The buttons of hosts, services and replicas. Each calls the operation behind its command.
import { hostPath } from '../../operations/hosts/follow-moves.ts'
import { assertNoProblems, openReplicaControl } from '../../operations/lifecycle/replica-control.ts'
import { restartReplicas } from '../../operations/lifecycle/restart-replicas.ts'
import { selectStartable } from '../../operations/lifecycle/start-selection.ts'
import { startScaling } from '../../operations/project/scale-project.ts'
import { prepareRollbacks } from '../../operations/releases/roll-back-services.ts'
import { DashboardError, type HostAccess } from '../link.ts'
import { replicaId } from '../model/services.ts'
import type { DashboardAction } from '../protocol.ts'

/** `replicaIds` are the items that the preview of a restart has named, in its order. */
export const runHostAction = async (
  { verb, id, replicas, version }: DashboardAction,
  replicaIds: readonly string[],
  access: HostAccess,
): Promise<void> => {
  const [, hostOrProject = '', service = ''] = id.split('/')
  switch (verb) {
    case 'restart':
      return restart(hostOrProject, replicaIds, access)
    case 'scale':
      return untilAccepted(
        startScaling(
          access.host,
          hostOrProject,
          replicas === undefined ? {} : { [service]: replicas },
        ),
      )
    case 'rollback':
      return rollBack(hostOrProject, service, version, access)
    case 'drain':
    case 'undrain':
      return access.host.post(hostPath(hostOrProject), { drained: verb === 'drain' })
  }
}

const restart = async (
  project: string,
  replicaIds: readonly string[],
  { host, context }: HostAccess,
): Promise<void> => {
  const control = await openReplicaControl(host, context)
  const all = await control.targets({ project })
  const named = replicaIds.flatMap((id) => all.filter(({ view }) => view && replicaId(view) === id))
  if (named.length < replicaIds.length) throw changedMeanwhile(project)
  const targets = selectStartable({ isNamed: () => true }, named)
  assertNoProblems(await restartReplicas(control, targets, { restartLinks: [], isRolling: true }))
}

/** `version` is the one that the user has confirmed. */
const rollBack = async (
  project: string,
  name: string,
  version: string | undefined,
  { host, context }: HostAccess,
): Promise<void> => {
  const services = (await host.services()).filter(
    (each) => each.project === project && each.name === name,
  )
  const [rollback] = await prepareRollbacks(services, undefined, host, context)
  if (!rollback || (version !== undefined && version !== rollback.target?.version))
    throw changedMeanwhile(name)
  await untilAccepted(rollback.start())
}

const changedMeanwhile = (name: string): DashboardError =>
  new DashboardError('conflict', `${name} has changed meanwhile; check it and retry`)

/** The page shows the progress. */
const untilAccepted = async (states: AsyncIterable<unknown>): Promise<void> => {
  for await (const _ of states) return
}
