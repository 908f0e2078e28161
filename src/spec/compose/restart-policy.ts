import type { RestartPolicy } from '../types.ts'
import { asString, type ComposeMapping, isMapping } from './compose-value.ts'

const CONDITIONS: Record<string, RestartPolicy['policy']> = {
  none: 'no',
  'on-failure': 'on-failure',
  any: 'always',
}

/**
 * Converts `deploy.restart_policy` or `restart`. With neither, a service is restarted only when it
 * fails.
 */
export const toRestartPolicy = ({ restart, deploy }: ComposeMapping): RestartPolicy => {
  const deployPolicy = isMapping(deploy) ? deploy['restart_policy'] : undefined
  if (isMapping(deployPolicy)) {
    const policy = CONDITIONS[asString(deployPolicy['condition'])] ?? 'always'
    const times = Number(asString(deployPolicy['max_attempts']))
    return { policy, ...(times > 0 && policy === 'on-failure' && { times }) }
  }
  const [policy = '', times = ''] = asString(restart).split(':')
  if (policy === '' || restart === undefined) return { policy: 'on-failure' }
  return {
    policy: (policy === 'false' ? 'no' : policy) as RestartPolicy['policy'],
    ...(Number(times) > 0 && { times: Number(times) }),
  }
}
