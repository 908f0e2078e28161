// The one question of `host add`: about installing Docker, and about this machine becoming a host.
import { CommandError } from '../../../lib/command-error.ts'
import type { OperationContext } from '../../context.ts'
import { confirm } from '../../streams/confirm.ts'
import type { MachineFacts } from './machine-facts.ts'

type ConsentRequest = {
  machines: readonly Pick<MachineFacts, 'at' | 'docker'>[]
  installsDocker: boolean
  /** Set if this machine would get its first other host: the command that leaves it out. */
  alternative?: string | undefined
}

const LOCAL_HOST =
  'this machine becomes a host of the cluster too: it runs a share of the services, and has to stay on'

const describeDockerNeeds = (machines: ConsentRequest['machines']): string[] => {
  const list = (state: MachineFacts['docker']): string =>
    machines.flatMap(({ at, docker }) => (docker === state ? at : [])).join(', ')
  const [missing, denied] = [list('missing'), list('denied')]
  return [
    ...(missing ? [`Docker is missing on ${missing}`] : []),
    ...(denied ? [`the user has to join the group docker on ${denied}`] : []),
  ]
}

/** Throws CommandError unless the user agrees. A script that adds one machine needs no consent to being a host. */
export const askConsent = async (
  { machines, installsDocker, alternative }: ConsentRequest,
  context: Pick<OperationContext, 'stdin' | 'err' | 'signal'>,
): Promise<void> => {
  const needs = installsDocker ? [] : describeDockerNeeds(machines)
  const local = alternative ? [LOCAL_HOST, `for a cluster without it: ${alternative}`] : []
  if (needs.length + local.length === 0) return
  const action = needs.length > 0 ? 'Set up Docker there, and continue' : 'Continue'
  const question = `${action}${alternative ? ' with this machine as a host' : ''}?`
  const answer = await confirm([...local, ...needs, question].join('\n'), context)
  if (answer) return
  if (answer === false) throw new CommandError('failed', 'cancelled; no machine was changed')
  if (alternative && machines.length > 1) {
    throw new CommandError('usage', 'this machine would become a host of the cluster too', {
      hint: `for a cluster without it: ${alternative}\nif it is one of the servers, add --yes`,
    })
  }
  if (needs.length > 0) {
    throw new CommandError('failed', needs.join('; '), {
      hint: "to set it up from the distribution's packages, repeat this command with --docker",
    })
  }
  context.err.print(LOCAL_HOST)
}
