import { pause } from '../../src/lib/time.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { createStepTimes } from '../kit/step-times.ts'
import { startDnsWatch } from '../lab/dns-watch.ts'
import { baseline, createDurations } from '../lab/durations.ts'
import { latest, observeInstants } from '../lab/instants.ts'
import {
  bootHosts,
  randomDelayMs,
  startPairedCluster,
  untilConverged,
} from '../lab/paired-cluster.ts'
import { runCases } from '../lab/run-cases.ts'
import { runSeries } from '../lab/run-series.ts'
import { withLab } from '../lab/with-lab.ts'
import type { Figure } from '../report/figure.ts'

type PowerLossCase = { hosts: number; dead: number; atMost: number }

const CASES: readonly PowerLossCase[] = [
  { hosts: 3, dead: 1, atMost: 8 },
  { hosts: 5, dead: 1, atMost: 8 },
  { hosts: 4, dead: 2, atMost: 14 },
]
const TIMEOUT_S = 45
/**
 * Memberlist counts a dead member for another 30 s, and a restarted node has a new member name.
 * Without this wait, Serf would confirm the next failure as slowly as in a larger cluster in which
 * half of the members are silent.
 */
const MEMORY_MS = 35_000
/** Above this number of runs, each case gets a concurrent lab. */
const MAX_SEQUENTIAL_RUNS = 5
const STEPS = [
  'the first Serf reports it',
  'the last Serf reports it',
  'gone from the first hosts file',
  'from the last',
  'from the last DNS',
]

const figureName = ({ hosts, dead }: PowerLossCase): string =>
  dead === 1
    ? `one of ${hosts} hosts loses power: its name is gone`
    : `${dead} of ${hosts} hosts lose power at once: their names are gone`

const measure = (context: ScenarioContext, variant: PowerLossCase): Promise<Figure> =>
  withLab(context, variant.hosts, async (lab) => {
    const { signal } = context
    const cluster = await startPairedCluster(lab, signal)
    const first = variant.hosts - variant.dead
    const [alive, dead] = [cluster.nodes.slice(0, first), cluster.nodes.slice(first)]
    const [aliveSerfs, deadSerfs] = [cluster.serfs.slice(0, first), cluster.serfs.slice(first)]
    const roles = dead.map(({ role }) => role)
    const watches = await Promise.all(alive.map((node) => startDnsWatch(context, node, roles)))
    const [gone, plain] = [createDurations(TIMEOUT_S), createDurations(TIMEOUT_S)]
    const steps = createStepTimes(STEPS)
    let killedAt = 0
    const abortNote = await runSeries(context, figureName(variant), context.runs(20), async () => {
      await untilConverged(cluster, signal)
      await pause(Math.max(0, killedAt + MEMORY_MS - Date.now()) + randomDelayMs(), signal)
      const hosts = dead.map(({ host }) => host)
      const startedAt = Date.now()
      const killing = hosts.map((host) => lab.kill(host))
      const since = (at: number | undefined) =>
        at !== undefined && at >= startedAt ? at : undefined
      const failed = alive.flatMap(({ memberLog }) =>
        roles.map((role) => () => memberLog.when(role, ['failed'], startedAt)),
      )
      const removalChecks = alive.map(
        ({ lookup }) =>
          () =>
            !roles.some(lookup),
      )
      const observing = observeInstants(
        {
          'the first Serf reports it': () => failed.map((at) => at()).find(Boolean),
          'the last Serf reports it': () => latest(failed.map((at) => at())),
          'gone from the first hosts file': () => removalChecks.some((check) => check()),
          'from the last': () => removalChecks.every((check) => check()),
          'from the last DNS': () =>
            latest(watches.flatMap((dns) => roles.map((role) => since(dns.goneSince(role))))),
          plain: () =>
            latest(
              aliveSerfs.flatMap(({ memberLog }) =>
                deadSerfs.map(({ name }) => memberLog.when(name, ['failed'], startedAt)),
              ),
            ),
        },
        { startedAt, timeoutS: TIMEOUT_S, signal },
      )
      const [observed] = await Promise.all([observing, ...killing])
      const [inFiles, inDns] = [observed['from the last'], observed['from the last DNS']]
      gone.add(startedAt, inFiles && inDns && Math.max(inFiles, inDns))
      plain.add(startedAt, observed.plain)
      steps.add(startedAt, observed)
      killedAt = Date.now()
      await bootHosts(cluster, hosts)
    })
    for (const watch of watches) watch.close()
    return {
      name: figureName(variant),
      measured: `from the power loss, which comes more than half a minute after the last one, until ${variant.dead === 1 ? 'its name is' : 'their names are'} in no hosts file and no DNS of the nodes on the other hosts${gone.timeoutNote()}${abortNote}; compared: until the bare Serf agents on all other hosts report the failure`,
      unit: 's',
      samples: gone.samples,
      ...baseline('bare Serf', plain),
      target: { of: 'p95', atMost: variant.atMost },
      steps: steps.samples,
    }
  })

/** Powers hosts off, and measures how long their names keep resolving. */
export const hostKilled: Scenario = {
  name: 'host-killed',
  title: 'hosts lose power',
  run: (context) => {
    const measureCase = async (variant: PowerLossCase) => [await measure(context, variant)]
    return runCases(CASES, measureCase, { concurrent: context.runs(20) > MAX_SEQUENTIAL_RUNS })
  },
}
