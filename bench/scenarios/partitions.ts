import { pause } from '../../src/lib/time.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { createStepTimes } from '../kit/step-times.ts'
import { baseline, createDurations } from '../lab/durations.ts'
import { latest, observeInstants } from '../lab/instants.ts'
import { areSerfsConverged } from '../lab/lab-serfs.ts'
import {
  type PairedCluster,
  randomDelayMs,
  startPairedCluster,
  untilConverged,
} from '../lab/paired-cluster.ts'
import { runCases } from '../lab/run-cases.ts'
import { runSeries } from '../lab/run-series.ts'
import { isConverged } from '../lab/watched-node.ts'
import { withLab } from '../lab/with-lab.ts'
import type { Figure } from '../report/figure.ts'

const PARTITION_KINDS = ['input', 'output', 'link'] as const
type PartitionKind = (typeof PARTITION_KINDS)[number]

const LABELS: Record<PartitionKind, string> = {
  input: 'inbound traffic dropped',
  output: 'outbound traffic dropped',
  link: 'link down',
}
const TIMEOUT_S = 45
const ISOLATED_HOST = 'h3'
/** Above this number of runs, each kind of partition gets a concurrent lab. */
const MAX_SEQUENTIAL_RUNS = 5
const STEPS = ['gone on the other hosts', 'the others gone on its own host']

/** The conditions to observe: each side marks the other as failed, and the names are removed. */
const partitionConditions = ({ nodes, serfs }: PairedCluster, startedAt: number) => {
  const [first, second, isolatedNode] = nodes as [
    PairedCluster['nodes'][0],
    PairedCluster['nodes'][0],
    PairedCluster['nodes'][0],
  ]
  const others = serfs.filter(({ host }) => host.name !== ISOLATED_HOST)
  const isolatedSerf = serfs.find(({ host }) => host.name === ISOLATED_HOST)!
  return {
    isolated: () => isolatedNode.partition()?.isolated === true,
    'gone on the other hosts': () =>
      [first, second].every(({ lookup }) => !lookup(isolatedNode.role)),
    'the others gone on its own host': () =>
      [first, second].every(({ role }) => !isolatedNode.lookup(role)),
    plainGone: () =>
      latest(
        others.map(({ memberLog }) => memberLog.when(isolatedSerf.name, ['failed'], startedAt)),
      ),
    plainIsolated: () =>
      latest(others.map(({ name }) => isolatedSerf.memberLog.when(name, ['failed'], startedAt))),
  }
}

const measure = (context: ScenarioContext, how: PartitionKind, runs: number): Promise<Figure[]> =>
  withLab(context, 3, async (lab) => {
    const { signal } = context
    const cluster = await startPairedCluster(lab, signal)
    const durations = () => createDurations(TIMEOUT_S)
    const [isolated, gone, healed] = [durations(), durations(), durations()]
    const [plainGone, plainHealed] = [durations(), durations()]
    const steps = createStepTimes(STEPS)
    const abortNote = await runSeries(context, LABELS[how], runs, async () => {
      await untilConverged(cluster, signal)
      await pause(randomDelayMs(), signal)
      const startedAt = Date.now()
      await lab.cut({ host: ISOLATED_HOST, how })
      const { isolated: isolatedAt, ...observed } = await observeInstants(
        partitionConditions(cluster, startedAt),
        {
          startedAt,
          timeoutS: TIMEOUT_S,
          signal,
        },
      )
      isolated.add(startedAt, isolatedAt)
      gone.add(startedAt, observed['gone on the other hosts'])
      plainGone.add(startedAt, observed.plainGone)
      steps.add(startedAt, observed)
      const healedAt = Date.now()
      await lab.heal()
      const recovered = await observeInstants(
        { nodes: () => isConverged(cluster.nodes), serfs: () => areSerfsConverged(cluster.serfs) },
        { startedAt: healedAt, timeoutS: TIMEOUT_S, signal },
      )
      healed.add(healedAt, recovered.nodes)
      plainHealed.add(healedAt, recovered.serfs)
    })
    return [
      {
        name: `a host is partitioned, ${LABELS[how]}: it reports the partition`,
        measured: `from the partition of one of three hosts until its own node reports \`isolated\` in partition.json${isolated.timeoutNote()}${abortNote}`,
        unit: 's',
        samples: isolated.samples,
        target: { of: 'max', atMost: 12 },
        steps: steps.samples,
      },
      {
        name: `a host is partitioned, ${LABELS[how]}: its name is gone`,
        measured: `from the start of the partition until its name is in no hosts file of the other two${gone.timeoutNote()}; compared: until the bare Serf agents on both other hosts report the failure`,
        unit: 's',
        samples: gone.samples,
        ...baseline('bare Serf', plainGone),
      },
      {
        name: `a host is partitioned, ${LABELS[how]}: healed`,
        measured: `once both sides list each other as failed: from the end of the partition until all three nodes list all three, miss none and have every name in the hosts file${healed.timeoutNote()}; compared: until every bare Serf agent lists every other one as alive`,
        unit: 's',
        samples: healed.samples,
        ...baseline('bare Serf', plainHealed),
        target: { of: 'p95', atMost: 15 },
      },
    ]
  })

/** Partitions one of three hosts in each of three ways, and heals the partition. */
export const partitions: Scenario = {
  name: 'cuts',
  title: 'one of three hosts is partitioned, and the partition heals',
  run: async (context) => {
    const runs = context.runs(20)
    const measureKind = (how: PartitionKind) => measure(context, how, runs)
    return await runCases(PARTITION_KINDS, measureKind, { concurrent: runs > MAX_SEQUENTIAL_RUNS })
  },
}
