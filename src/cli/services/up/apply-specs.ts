import type { ServiceView } from '../../../scheduler/service-view.ts'
import type { ServiceSpec } from '../../../spec/service/service-spec.ts'
import type { CommandContext } from '../../command.ts'
import type { HostClient } from '../../hosts/host-client.ts'
import type { Progress } from '../../output/progress.ts'
import { followProject } from '../follow-project.ts'
import { selectReplicas } from '../replicas.ts'
import { startReplicas } from '../stop-start.ts'

export type ApplyDeps = { host: HostClient; progress: Progress; context: CommandContext }

/** Stores the specs, waits until the project has settled, and returns all its services. */
export const applySpecs = async (
  project: string,
  specs: Readonly<Record<string, ServiceSpec>>,
  { host, progress, context }: ApplyDeps,
): Promise<readonly ServiceView[]> => {
  const send = (services: object) =>
    followProject(host.follow(`/v1/projects/${project}/up`, { services }), progress, context)
  const services = await send(specs)
  const stopped = services.filter(
    ({ name, replicas }) =>
      Object.hasOwn(specs, name) && replicas.some(({ state }) => state === 'stopped'),
  )
  if (stopped.length === 0) return services
  const keys = stopped.map(({ name }) => `${project}/${name}`)
  await startReplicas(host, await selectReplicas(keys, {}, context))
  return send({})
}
