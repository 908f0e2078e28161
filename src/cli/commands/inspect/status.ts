import {
  anyNodeOption,
  argument,
  type CommandContext,
  defineCommand,
  jsonOption,
} from '../../command.ts'
import { runInNode } from '../../engine/run-in-node.ts'
import { collectNodeReport, type NodeReport } from '../../local/collect-report.ts'
import { renderReport } from '../../output/node-report.ts'
import { isLocalNode, openRemoteNode } from '../../remote/remote-node.ts'
import { fetchRemoteReport } from '../../remote/remote-status.ts'

type Options = { node?: string; json?: boolean }

const reportOf = async (node: string | undefined, context: CommandContext): Promise<NodeReport> => {
  if (node === undefined || (await isLocalNode(node, context))) return collectNodeReport(context)
  const far = openRemoteNode(node, context)
  try {
    return await fetchRemoteReport(far)
  } finally {
    far.close()
  }
}

export const status = defineCommand<Options>({
  summary: 'show one node: its cluster, service, children and warnings',
  description:
    'Shows NODE, which may be on any host of the cluster. The default is the node you are in, or else the one that has run longest on this Docker engine. If serf or the agent of the node is down, it shows what is known.',
  arguments: [argument('[node]', 'container name, id or node name')],
  options: [anyNodeOption(), jsonOption()],
  examples: [
    ['serfnode status web1', 'the state of the node, and any problems'],
    ['docker exec web1 serfnode status', 'the same, on a host without the serfnode command'],
    [`serfnode status web1 --json | jq '.members.failed'`, 'how many members have failed'],
  ],
  place: 'anywhere',
  asksOthers: true,
  run: async ({ node, json }, context) => {
    if (!context.inNode) {
      const argv = ['status', ...(node ? ['--node', node] : []), ...(json ? ['--json'] : [])]
      return runInNode(argv, { node, stdin: false, asksOthers: true }, context)
    }
    const report = await reportOf(node, context)
    if (json) context.out.line(JSON.stringify(report, null, 2))
    else context.out.write(renderReport(report, context.out, Date.now()))
    return 0
  },
})
