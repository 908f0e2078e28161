import type { RestartPolicy } from '../types.ts'
import { asString, type ComposeMapping, isMapping } from './compose-value.ts'

const CONDITIONS: Record<string, RestartPolicy['policy']> = {
  none: 'no',
  'on-failure': 'on-failure',
  any: 'always',
}

/** What a file says in `restart` or `deploy.restart_policy`; without either a service that fails is started again. */
export const toRestartPolicy = ({ restart, deploy }: ComposeMapping): RestartPolicy => {
  const given = isMapping(deploy) ? deploy['restart_policy'] : undefined
  if (isMapping(given)) {
    const policy = CONDITIONS[asString(given['condition'])] ?? 'always'
    const times = Number(asString(given['max_attempts']))
    return { policy, ...(times > 0 && policy === 'on-failure' && { times }) }
  }
  const [policy = '', times = ''] = asString(restart).split(':')
  if (policy === '' || restart === undefined) return { policy: 'on-failure' }
  return {
    policy: (policy === 'false' ? 'no' : policy) as RestartPolicy['policy'],
    ...(Number(times) > 0 && { times: Number(times) }),
  }
}
