import { CliError } from '../../cli-error.ts'
import { argument, defineCommand, option } from '../../command.ts'
import { isHostReachable } from '../../hosts/engines.ts'
import { followMoves, hostPath } from '../../hosts/follow-moves.ts'
import { requireHost } from '../../hosts/host-node.ts'
import { confirm } from '../../input/confirm.ts'
import { replicaName } from '../../output/replica-table.ts'

type Options = { name: string; yes?: boolean }

export const forget = defineCommand<Options>({
  summary: 'give up a host that will not come back',
  description: 'Services whose data is on it start on another host, with empty volumes.',
  arguments: [argument('<name>', 'the host')],
  options: [option('-y, --yes', 'do not ask')],
  examples: [['serfnode forget h2', 'after its disk has died']],
  place: 'anywhere',
  run: async ({ name, yes }, context) => {
    const host = await requireHost(context)
    const { hosts, replicas } = await host.hosts()
    const gone = hosts.find((one) => [one.id, one.name].includes(name) && !isHostReachable(one))
    const there = replicas.filter((one) => one.host === gone?.id)
    const bound = there.filter((one) => one.stuck).map(replicaName)
    // A stopped replica, or one whose host has only just gone missing, may have data and not wait.
    const whose = bound.join(', ') || (there.length > 0 && `services with data on ${name}`)
    const loss = whose
      ? `${whose} will start elsewhere with empty volumes`
      : `${name} will be given up; no service waits for its data`
    if (gone && !yes && !(await confirm(`${loss}. Go on?`, context))) {
      throw new CliError('usage', loss, { hint: `if that is right: serfnode forget ${name} --yes` })
    }
    await followMoves(host, hostPath(name), { forget: true }, context)
    return 0
  },
})
