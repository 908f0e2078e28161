import { isRestartedWhenUnhealthy, type ServiceSpec } from '../service/service-spec.ts'
import type { RestartPolicy } from '../types.ts'
import type { ComposeProject, ComposeService } from './model.ts'
import { replicaCount } from './placement.ts'
import { toMilliseconds } from './units.ts'

const POLICIES: Readonly<Record<string, RestartPolicy['policy']>> = {
  no: 'no',
  none: 'no',
  'on-failure': 'on-failure',
  'unless-stopped': 'unless-stopped',
  always: 'always',
  any: 'always',
}

/** Converts `deploy.restart_policy` or `restart`. With neither, only a server is restarted when it fails. */
export const toRestartPolicy = (service: ComposeService, isServer: boolean): RestartPolicy => {
  const { restart = '', deploy } = service
  if (!restart && !deploy?.restart_policy)
    return { policy: 'on-failure', ...(!isServer && { kills_only: true }) }
  const { condition = 'any', max_attempts } = deploy?.restart_policy ?? {}
  const [word = '', attempts] = deploy?.restart_policy
    ? [condition, max_attempts]
    : restart.split(':')
  const policy = POLICIES[word] ?? 'on-failure'
  const times = Number(attempts)
  return { policy, ...(times > 0 && policy === 'on-failure' && { times }) }
}

/** Whether the file shows that a service is no script. Another command of a server's image may be one. */
export const isServer = (
  { services }: ComposeProject,
  name: string,
  imagePorts: readonly string[],
): boolean => {
  const { ports, expose, healthcheck, command, entrypoint, ...service } = services[name] ?? {}
  const { ingress, members, autoscale } = service['x-serfnode'] ?? {}
  return Boolean(
    ports?.length ||
      expose?.length ||
      (healthcheck && !healthcheck.disable && healthcheck.test?.[0] !== 'NONE') ||
      ingress ||
      members ||
      autoscale ||
      replicaCount(service) > 1 ||
      service.deploy?.mode === 'global' ||
      (imagePorts.length > 0 && !command && !entrypoint) ||
      (imagePorts.length > 0 && Object.values(services).some((each) => each.depends_on?.[name])),
  )
}

/** Adds `restart_unhealthy` if the file sets it. The project's default yields to `restart: "no"`. */
export const withUnhealthyRestarts = (
  project: ComposeProject,
  name: string,
  spec: ServiceSpec,
): ServiceSpec => {
  const inherited = isRestartedWhenUnhealthy(spec) ? project['x-serfnode'] : undefined
  const setting =
    project.services[name]?.['x-serfnode']?.restart_unhealthy ?? inherited?.restart_unhealthy
  if (!setting) return spec
  const after = toMilliseconds(setting.after)
  return { ...spec, restart_unhealthy: { after, times: setting.times } }
}
