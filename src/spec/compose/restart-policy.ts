import { isRestartedWhenUnhealthy, type ServiceSpec } from '../service/service-spec.ts'
import type { RestartPolicy } from '../types.ts'
import type { ComposeProject, ComposeService } from './model.ts'
import { toMilliseconds } from './units.ts'

const POLICIES: Readonly<Record<string, RestartPolicy['policy']>> = {
  no: 'no',
  none: 'no',
  'on-failure': 'on-failure',
  'unless-stopped': 'unless-stopped',
  always: 'always',
  any: 'always',
}

/**
 * Converts `deploy.restart_policy` or `restart`. With neither, a service is restarted only when it
 * fails.
 */
export const toRestartPolicy = ({
  restart = 'on-failure',
  deploy,
}: ComposeService): RestartPolicy => {
  const { condition = 'any', max_attempts } = deploy?.restart_policy ?? {}
  const [word = '', attempts] = deploy?.restart_policy
    ? [condition, max_attempts]
    : restart.split(':')
  const policy = POLICIES[word] ?? 'on-failure'
  const times = Number(attempts)
  return { policy, ...(times > 0 && policy === 'on-failure' && { times }) }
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
