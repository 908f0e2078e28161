import type { HostClient } from '../../../connect/api/host-client.ts'
import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { requireHost } from '../../../connect/nodes/find-host.ts'
import { toServiceKey } from '../../../lib/replica-key.ts'
import { formatSteps } from '../../../lib/steps.ts'
import { findMoves, printMoves } from '../../../operations/hosts/follow-moves.ts'
import { toRiskPrefixes } from '../../../operations/hosts/report-risks.ts'
import { formatAge } from '../../../spec/units.ts'
import { type ClusterProblem, isCritical } from '../../../views/diagnosis/problem.ts'
import { predictTakeover } from '../../../views/diagnosis/takeover-faults.ts'
import {
  type CopiesState,
  describeCopiesState,
  listCopiesStates,
} from '../../../views/text/describe-copies.ts'
import { describeImpact } from '../../../views/text/describe-impact.ts'
import { describeRisks, formatAllRisks } from '../../../views/text/describe-risks.ts'
import { replicaHostName, replicaName } from '../../../views/text/replica-labels.ts'
import { type CommandContext, defineCommand, jsonOption, listOption } from '../../command.ts'
import { formatProblem } from '../../output/problems.ts'

type WhatIfCommandOptions = { kill?: string[]; json?: boolean }

type Present = {
  outages: readonly ClusterProblem[]
  copies: readonly CopiesState[]
  backups: readonly BackupAge[]
}

const printRisks = async (
  host: HostClient,
  { outages, copies, backups }: Present,
  json: boolean | undefined,
  context: CommandContext,
) => {
  const { out } = context
  const { hosts, risks, impacts = [] } = await host.get('/v1/risks')
  if (json) {
    const described = risks.map((risk) => {
      const { reason, steps } = describeRisks([risk])
      return { ...risk, reason, steps, advice: formatSteps(steps) }
    })
    out.print(
      JSON.stringify({ hosts, outages, risks: described, impacts, copies, backups }, null, 2),
    )
  } else if (hosts < 2)
    out.line(
      `all services stop with the only host; to add another: ${commandPrefix(context)} host add`,
    )
  else {
    const [headline, ...lines] = formatAllRisks(risks, toRiskPrefixes(context))
    const caveat = outages.length > 0 ? 'apart from what is down now, ' : ''
    for (const line of [caveat + headline, ...lines]) out.line(line)
    if (impacts.length > 0) out.line('in the worst case of each service:')
    for (const each of impacts) out.line(`  ${describeImpact(each)}`)
  }
  if (json) return
  for (const each of copies) out.line(describeCopiesState(each))
  for (const each of backups) out.line(describeBackupAge(each, context))
}

type BackupAge = { project: string; last_good?: string | undefined }

const describeBackupAge = ({ project, last_good }: BackupAge, context: CommandContext): string =>
  last_good
    ? `if all hosts were lost: the last good backup of ${project} is ${formatAge(Math.max(0, Date.now() - Date.parse(last_good)))} old`
    : `if all hosts were lost: this deployment of ${project} has no good backup; take one with: ${commandPrefix(context)} backup now -p ${project}`

export const whatIf = defineCommand<WhatIfCommandOptions>({
  summary: 'show what would stop or move if a host died',
  description:
    "Lists the services that one host's death would stop, each with the reason and the smallest change that helps, and the time and the data that each service would lose. With --kill, shows which hosts would take over. This is a simulation: nothing changes. See docs/data/surviving-a-host.md.",
  arguments: [],
  options: [listOption('--kill <host>', 'the host that dies (may be repeated)'), jsonOption()],
  examples: [
    ['serfnode what-if', 'what would not survive, and what to change'],
    ['serfnode what-if --kill h2', 'what would move, and what would wait for h2'],
  ],
  runsIn: 'anywhere',
  run: async ({ kill = [], json }, context) => {
    const host = await requireHost(context)
    const before = await host.hosts()
    // The simulation leaves out what is down already, which must not read as good news.
    const outages = before.problems?.filter(isCritical) ?? []
    if (!json)
      for (const each of outages) context.out.write(formatProblem(each, context.out, Date.now()))
    if (kill.length === 0) {
      const backups = (before.jobs ?? []).flatMap(({ project, backup }) =>
        backup ? { project, last_good: backup.last_good } : [],
      )
      await printRisks(host, { outages, copies: listCopiesStates(before), backups }, json, context)
      return 0
    }
    const after = await host.hosts({ without: kill.join() })
    const moves = findMoves(before, after).map(({ replica, from }) => ({
      replica: replicaName(replica),
      from,
      ...(replica.stuck
        ? {
            stuck: replica.stuck,
            steps: replica.steps,
            takeover: predictTakeover(after, toServiceKey(replica.project, replica.service)),
          }
        : { to: replicaHostName(after, replica) }),
    }))
    if (json) context.out.print(JSON.stringify(moves, null, 2))
    else {
      printMoves(before, after, context)
      const takeovers = moves.flatMap((move) => ('takeover' in move && move.takeover) || [])
      for (const line of new Set(takeovers)) context.out.line(line)
    }
    return 0
  },
})
