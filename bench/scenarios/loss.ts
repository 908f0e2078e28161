import { pause } from '../../src/lib/time.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import type { MemberLog } from '../lab/member-log.ts'
import { startPairedCluster, untilConverged } from '../lab/paired-cluster.ts'
import { runCases } from '../lab/run-cases.ts'
import { runSeries } from '../lab/run-series.ts'
import type { WatchedNode } from '../lab/watched-node.ts'
import { withLab } from '../lab/with-lab.ts'
import type { Figure } from '../report/figure.ts'

const LEVELS = [10, 20, 40] as const
const HOSTS = 4
const POLL_MS = 20

/** Counts how often a running member was marked as failed. */
const countFalseFailures = (members: readonly { memberLog: MemberLog }[], since: number): number =>
  members
    .flatMap(({ memberLog }) => memberLog.all())
    .filter(({ type, at }) => type === 'failed' && at >= since).length

/** Polls until the deadline, and counts how often a name disappears from a hosts file. */
const countLostNames = async (
  nodes: readonly WatchedNode[],
  { until, signal }: { until: number; signal: AbortSignal },
): Promise<number> => {
  const wasPresent = new Map<string, boolean>()
  let lost = 0
  while (Date.now() < until) {
    signal.throwIfAborted()
    for (const { role: observer, lookup } of nodes) {
      for (const { role } of nodes) {
        const isPresent = lookup(role) !== undefined
        if (!isPresent && wasPresent.get(`${observer} ${role}`)) lost += 1
        wasPresent.set(`${observer} ${role}`, isPresent)
      }
    }
    await pause(POLL_MS)
  }
  return lost
}

const measure = (context: ScenarioContext, level: number, seconds: number): Promise<Figure[]> =>
  withLab(context, HOSTS, async (lab) => {
    const { signal } = context
    const cluster = await startPairedCluster(lab, signal)
    const nodeHours = (HOSTS * seconds) / 3_600
    const [failed, lost, plain]: [number[], number[], number[]] = [[], [], []]
    const abortNote = await runSeries(context, `${level} %`, context.runs(1), async () => {
      await untilConverged(cluster, signal)
      const startedAt = Date.now()
      await lab.loss(level)
      lost.push(
        (await countLostNames(cluster.nodes, { until: startedAt + seconds * 1000, signal })) /
          nodeHours,
      )
      failed.push(countFalseFailures(cluster.nodes, startedAt) / nodeHours)
      plain.push(countFalseFailures(cluster.serfs, startedAt) / nodeHours)
      await lab.heal()
    })
    const watched = `${HOSTS} hosts that each drop this share of incoming packets, for ${seconds} s, summed over all of them${abortNote}`
    return [
      {
        name: `${level} % loss: false failures per node-hour`,
        measured: `changes from alive to failed in the lists of members, on ${watched}; compared: the same in the lists of bare Serf agents`,
        unit: '',
        samples: failed,
        plain: { what: 'bare Serf', samples: plain },
      },
      {
        name: `${level} % loss: names lost per node-hour`,
        measured: `times that a name vanished from a hosts file, on ${watched}`,
        unit: '',
        samples: lost,
      },
    ]
  })

/** All hosts stay up, but lose packets. */
export const loss: Scenario = {
  name: 'loss',
  title: 'hosts that lose packets',
  run: async (context) => {
    const seconds = context.amount(300, 20)
    const measureLevel = (level: number) => measure(context, level, seconds)
    return await runCases(LEVELS, measureLevel, { concurrent: seconds > 60 })
  },
}
