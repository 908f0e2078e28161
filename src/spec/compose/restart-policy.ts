import type { RestartPolicy } from '../types.ts'
import type { ComposeService } from './model.ts'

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
