import { CliError } from '../cli-error.ts'
import { argument, defineCommand, option } from '../command.ts'
import { confirm } from '../confirm.ts'
import { isUp } from '../services/engines.ts'
import { followMoves, hostPath } from '../services/follow-moves.ts'
import { needHost } from '../services/host-node.ts'

type Options = { name: string; yes?: boolean }

export const forget = defineCommand<Options>({
  summary: 'give up a host that will not come back',
  description: 'Services whose data is on it start on another host, with empty volumes.',
  arguments: [argument('<name>', 'the host')],
  options: [option('-y, --yes', 'do not ask')],
  examples: [['serfnode forget h2', 'after its disk has died']],
  place: 'anywhere',
  run: async ({ name, yes }, context) => {
    const host = await needHost(context)
    const isGone = (await host.hosts()).hosts.some(
      (one) => [one.id, one.name].includes(name) && !isUp(one),
    )
    const loss = `services with data on ${name} will start elsewhere with empty volumes`
    if (isGone && !yes && !(await confirm(`${loss}. Go on?`, context))) {
      throw new CliError('usage', loss, { hint: `if that is right: serfnode forget ${name} --yes` })
    }
    await followMoves(host, hostPath(name), { forget: true }, context)
    return 0
  },
})
