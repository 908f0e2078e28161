import { CliError } from '../../cli-error.ts'
import { argument, defineCommand } from '../../command.ts'
import { followMoves, hostPath } from '../../hosts/follow-moves.ts'
import { requireHost } from '../../hosts/host-node.ts'

type Options = { name: string; labels: string[] }

const read = (text: string): [key: string, value: string] => {
  const [, key, value = ''] = /^([\w./-]{1,128})=(.*)$/.exec(text) ?? []
  if (key !== undefined) return [key, value]
  throw new CliError('usage', `${text}: expected KEY=VALUE, such as disk=ssd`)
}

export const label = defineCommand<Options>({
  summary: 'set labels of a host, for the constraints of services',
  arguments: [
    argument('<name>', 'the host'),
    argument('<labels...>', 'KEY=VALUE; KEY= removes one'),
  ],
  options: [],
  examples: [['serfnode label h2 disk=ssd', 'for services with node.labels.disk == ssd']],
  place: 'anywhere',
  run: async ({ name, labels }, context) => {
    const body = { labels: Object.fromEntries(labels.map(read)) }
    await followMoves(await requireHost(context), hostPath(name), body, context)
    return 0
  },
})
