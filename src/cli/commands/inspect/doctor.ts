import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { requireHost } from '../../../connect/nodes/find-host.ts'
import { createProgress } from '../../../lib/terminal/progress.ts'
import { examineCluster } from '../../../operations/doctor/examine-cluster.ts'
import { isFailed } from '../../../operations/doctor/finding.ts'
import { formatFindings } from '../../../operations/doctor/format-findings.ts'
import { judgeCluster } from '../../../operations/doctor/judge-cluster.ts'
import { defineCommand, jsonOption } from '../../command.ts'

export const doctor = defineCommand<{ json?: boolean }>({
  summary: 'check all hosts and the network between them',
  description:
    "Tries the cluster's ports, the tunnel and full-size packets between each pair of hosts. On each host it checks names, clock, disk, load, version and the engine's settings. Prints a fix for each problem, and changes nothing. The exit code is 1 if a check has failed, and 0 after mere warnings. See docs/operate/troubleshooting.md.",
  arguments: [],
  options: [jsonOption()],
  examples: [
    ['serfnode doctor', 'check the cluster of this host'],
    ['serfnode -H ssh://root@10.0.0.6 doctor', 'check from a host that this one does not reach'],
  ],
  runsIn: 'anywhere',
  run: async ({ json }, context) => {
    const { out, err, signal } = context
    const progress = createProgress(err)
    const node = await requireHost(context)
    const prefix = json ? undefined : commandPrefix(context)
    const observations = await examineCluster([node], { progress, signal, commandPrefix: prefix })
    const findings = judgeCluster(observations)
    const hasFailed = findings.some(isFailed)
    if (json) out.print(JSON.stringify({ ok: !hasFailed, findings }, null, 2))
    else for (const line of formatFindings(findings, out.paint)) out.print(line)
    return hasFailed ? 1 : 0
  },
})
