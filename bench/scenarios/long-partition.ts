import { pause } from '../../src/lib/time.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { until } from '../kit/until.ts'
import { baseline, createDurations, type Durations } from '../lab/durations.ts'
import { observeInstants } from '../lab/instants.ts'
import { areSerfsConverged, removeSerfs } from '../lab/lab-serfs.ts'
import type { MemberLog } from '../lab/member-log.ts'
import { type PairedCluster, randomDelayMs, startPairedCluster } from '../lab/paired-cluster.ts'
import { runSeries } from '../lab/run-series.ts'
import { isConverged } from '../lab/watched-node.ts'
import { withLab } from '../lab/with-lab.ts'

const HALVES = [
  ['h1', 'h2'],
  ['h3', 'h4'],
] as const
const TIMEOUT_S = 60
/**
 * Serf reaps failed members every 15 s. Memberlist gossips to a failed member for another 30 s, which
 * would heal a shorter partition.
 */
const MEMORY_MS = 32_000
const FORGOTTEN_MS = 120_000
/** Bare Serf agents never reunite, so they are measured in the first run only. */
const PLAIN_RUNS = 1
/** Labs run concurrently, because each mostly waits. */
const LABS = 3

const halfIndex = (host: string): number => HALVES.findIndex((half) => half.some((h) => h === host))

const haveForgotten = (
  members: readonly { host: string; name: string; memberLog: MemberLog }[],
  since: number,
): boolean =>
  members.every(({ host, memberLog }) => {
    const others = members.filter((other) => halfIndex(other.host) !== halfIndex(host))
    if (!others.every(({ name }) => memberLog.when(name, ['reap'], since))) return false
    const failed = memberLog.all().filter(({ type, at }) => type === 'failed' && at >= since)
    return Date.now() - Math.max(0, ...failed.map(({ at }) => at)) > MEMORY_MS
  })

const nodeLogs = ({ nodes }: PairedCluster) =>
  nodes.map(({ host, role, memberLog }) => ({ host, name: role, memberLog }))
const serfLogs = ({ serfs }: PairedCluster) =>
  serfs.map(({ host, name, memberLog }) => ({ host: host.name, name, memberLog }))

type Lane = { lane: number; runs: number }
type HealDurations = { healed: Durations; plain: Durations }

const measure = (
  context: ScenarioContext,
  { lane, runs }: Lane,
  durations: HealDurations,
): Promise<string> =>
  withLab(context, 4, async (lab) => {
    const { signal } = context
    // Without PEER, the nodes can find each other only through the addresses that they remember.
    const env = { SERFNODE_RECONNECT_TIMEOUT: '5s' }
    const serf = { reconnect_timeout: '5s' }
    const cluster = await startPairedCluster(lab, signal, { env, hasPeer: false, serf })
    return runSeries(context, `lab ${lane}`, runs, async (run) => {
      const isPlain = run <= PLAIN_RUNS
      const converged = () => isConverged(cluster.nodes) || undefined
      await until('the nodes know each other', converged, {
        signal,
        withinMs: 120_000,
        everyMs: 50,
      })
      await pause(randomDelayMs(), signal)
      const startedAt = Date.now()
      await lab.split(...HALVES)
      const forgot = () =>
        (haveForgotten(nodeLogs(cluster), startedAt) &&
          (!isPlain || haveForgotten(serfLogs(cluster), startedAt))) ||
        undefined
      await until('the halves have forgotten each other', forgot, {
        signal,
        withinMs: FORGOTTEN_MS,
        everyMs: 50,
      })
      const healedAt = Date.now()
      await lab.heal()
      const recovered = await observeInstants(
        {
          nodes: () => isConverged(cluster.nodes),
          serfs: () => !isPlain || areSerfsConverged(cluster.serfs),
        },
        { startedAt: healedAt, timeoutS: TIMEOUT_S, signal },
      )
      durations.healed.add(healedAt, recovered.nodes)
      if (!isPlain) return
      durations.plain.add(healedAt, recovered.serfs)
      await removeSerfs(lab)
    })
  })

/** Partitions the cluster in half for longer than Serf remembers members, and heals it. */
export const longPartition: Scenario = {
  name: 'forgotten',
  title: 'a partition heals after the halves have forgotten each other',
  run: async (context) => {
    const runs = context.runs(20)
    const durations = { healed: createDurations(TIMEOUT_S), plain: createDurations(TIMEOUT_S) }
    const runsForLab = (lab: number) => Math.ceil((runs - lab) / LABS)
    const lanes =
      runs < 2 * LABS ? [runs] : Array.from({ length: LABS }, (_, lab) => runsForLab(lab))
    const abortNotes = await Promise.all(
      lanes.map((laneRuns, index) =>
        measure(context, { lane: index + 1, runs: laneRuns }, durations),
      ),
    )
    return [
      {
        name: 'a partition longer than Serf remembers: healed',
        measured: `four hosts are partitioned into two halves, with a reconnect timeout of 5 s, until Serf lists none of the other half, and for half a minute more. From the end of that partition until all four nodes list all four, miss none and have every name in the hosts file${durations.healed.timeoutNote()}${abortNotes.join('')}; compared: until every bare Serf agent lists every other one as alive, once in each lab`,
        unit: 's',
        samples: durations.healed.samples,
        ...baseline('bare Serf', durations.plain),
        target: { of: 'p95', atMost: 15 },
      },
    ]
  },
}
