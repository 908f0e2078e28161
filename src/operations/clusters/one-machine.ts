import { requireCluster } from '../../connect/clusters/cluster-store.ts'
import { CommandError } from '../../lib/command-error.ts'

/** For a command that means "this machine", and was given a remembered cluster. */
export const oneMachineError = async (
  command: string,
  cluster: string,
  env: NodeJS.ProcessEnv,
): Promise<CommandError> => {
  const { hosts } = await requireCluster(cluster, env)
  const choices = hosts.map(({ name, login }) => `  ${name}: -H ssh://${login}`).sort()
  return new CommandError('usage', `${command} acts on one machine, and ${cluster} is a cluster`, {
    hint: ['name the machine instead:', ...choices, '  this one: -c default'].join('\n'),
  })
}
