// What `depends_on` puts into a ServiceSpec: a service's own dependencies, and whether others make
// it a job. None of it counts towards the version.
import type { ServiceDependency, ServiceSpec } from '../service/service-spec.ts'
import type { RestartPolicy } from '../types.ts'
import type { ComposeProject, ComposeService } from './model.ts'

export const toDependencies = ({ depends_on = {} }: ComposeService): ServiceDependency[] =>
  Object.entries(depends_on).map(([service, { condition, required, restart }]) => ({
    service,
    condition,
    ...(!required && { required }),
    ...(restart && { restart }),
  }))

/** Makes the service a job if it has a schedule, or another service waits for it to complete. */
export const withJobSettings = (
  project: ComposeProject,
  name: string,
  spec: ServiceSpec,
): ServiceSpec => {
  const isAwaited = Object.values(project.services).some(
    ({ depends_on }) => depends_on?.[name]?.condition === 'service_completed_successfully',
  )
  if (!isAwaited && !project.services[name]?.['x-serfnode']?.schedule) return spec
  const restart = toRetryPolicy(project.services[name] ?? {}, spec.restart)
  return { ...spec, is_job: true, in_place: true, restart }
}

/** A job is retried only if the file says so, and never after it has succeeded. */
const toRetryPolicy = (
  { restart, deploy }: Pick<ComposeService, 'restart' | 'deploy'>,
  policy: RestartPolicy,
): RestartPolicy => {
  const isSet = restart !== undefined || deploy?.restart_policy !== undefined
  return isSet && policy.policy !== 'no' ? { ...policy, policy: 'on-failure' } : { policy: 'no' }
}
