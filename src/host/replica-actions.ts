// The call of the projects API that stops, starts, restarts or removes this host's replicas.
import type { ProjectsApi } from '../api/server/projects-api.ts'
import { replicaKey, replicaService } from '../lib/replica-key.ts'
import { SchedulerError } from '../scheduler/desired-state.ts'
import { forgetVolumes } from '../scheduler/volumes/volume-edits.ts'
import { checkUserProject } from '../spec/service/schema.ts'
import type { createPolicyActions } from './policy-actions.ts'

export const createReplicaActions = ({
  awaitHost,
}: Pick<Parameters<typeof createPolicyActions>[0], 'awaitHost'>): Pick<
  ProjectsApi,
  'controlReplicas'
> => ({
  controlReplicas: async (
    project,
    { replicas, after_dependencies, timeout_s, allow_outage, ...rest },
  ) => {
    const request = { ...rest, awaitsDependencies: after_dependencies, timeoutS: timeout_s }
    if (request.action !== 'restart' && request.action !== 'start') checkUserProject(project)
    const keys = replicas.map(({ service, number }) => replicaKey({ project, service, number }))
    const { host, view } = await awaitHost()
    const unknown = keys.find((key) => !view.slots.some((slot) => slot.key === key))
    if (unknown) throw new SchedulerError('not-found', `there is no replica ${unknown}`)
    const isGuarded = !allow_outage && ['shutdown', 'restart'].includes(request.action)
    const send = (key: string): Promise<void> => {
      const run = () => host.requestReplica({ ...request, key })
      const isMember = view.state.services.get(replicaService(key))?.spec.members
      return isMember && isGuarded ? host.stopMember(key, run) : run()
    }
    await Promise.all(keys.map(send))
    const current = await awaitHost()
    if (request.action === 'remove' && request.volumes) {
      forgetVolumes(
        current.host.table,
        current.view,
        ({ service, anonymous, ...volume }) =>
          volume.host === view.self && keys.includes(`${service}/${anonymous?.number}`),
      )
    }
    // The client reads the new state next.
    current.host.step()
  },
})
