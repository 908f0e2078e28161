import { createMemberClient } from '../../../connect/api/agent-client.ts'
import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { isLocalNode } from '../../../connect/nodes/local-node.ts'
import { collectNodeReport, type NodeReport } from '../../../operations/inspect/collect-report.ts'
import { fetchMachinesForReport } from '../../../operations/inspect/fetch-machines.ts'
import { fetchRemoteReport } from '../../../operations/inspect/remote-status.ts'
import {
  anyNodeOption,
  argument,
  type CommandContext,
  defineCommand,
  jsonOption,
} from '../../command.ts'
import { runInNode } from '../../forward/run-in-node.ts'
import { renderReport } from '../../output/node-report.ts'

type StatusCommandOptions = { node?: string; json?: boolean }

const fetchReport = async (
  node: string | undefined,
  context: CommandContext,
): Promise<NodeReport> => {
  if (node === undefined || (await isLocalNode(node, context))) return collectNodeReport(context)
  const remote = createMemberClient(context, node)
  return await fetchRemoteReport(remote)
}

export const status = defineCommand<StatusCommandOptions>({
  summary: 'show one node: its cluster, service, children and warnings',
  description:
    'Shows NODE, which may be on any host of the cluster. The default is the current node inside a node, otherwise the longest-running one on this Docker engine. If Serf or the agent of the node is down, shows what is known.',
  arguments: [argument('[node]', 'container name or id, node name or host name')],
  options: [anyNodeOption(), jsonOption()],
  examples: [
    ['serfnode status web1', 'the state of the node, and any problems'],
    ['docker exec web1 serfnode status', 'the same, on a host without the serfnode command'],
    [`serfnode status web1 --json | jq '.members.failed'`, 'how many members are unreachable'],
  ],
  runsIn: 'anywhere',
  allowsRemoteNode: true,
  run: async ({ node, json }, context) => {
    if (!context.inNode) {
      const argv = ['status', ...(node ? ['--node', node] : []), ...(json ? ['--json'] : [])]
      return runInNode(argv, { node, stdin: false, allowsRemoteNode: true }, context)
    }
    const report = await fetchReport(node, context)
    const machines = await fetchMachinesForReport(report, context)
    if (json) context.out.print(JSON.stringify({ ...report, problems: machines.problems }, null, 2))
    else
      context.out.write(
        renderReport(report, context.out, Date.now(), machines, commandPrefix(context)),
      )
    return 0
  },
})
