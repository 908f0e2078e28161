import { pause } from '../../src/lib/time.ts'
import type { Context, Scenario } from '../kit/context.ts'
import type { Figure } from '../kit/figure.ts'
import { createStepTimes } from '../kit/steps.ts'
import { eachOf } from '../lab/each-of.ts'
import { instantsOf, lastOf } from '../lab/instants.ts'
import { anyMoment, type Both, startBoth, untilBothWhole } from '../lab/lab-cluster.ts'
import { isWhole } from '../lab/lab-files.ts'
import { serfsKnow } from '../lab/lab-serfs.ts'
import { series } from '../lab/series.ts'
import { createTally, plainOf } from '../lab/tally.ts'
import { withLab } from '../lab/with-lab.ts'

const HOWS = ['input', 'output', 'link'] as const
type How = (typeof HOWS)[number]

const WORDS: Record<How, string> = {
  input: 'nothing comes in',
  output: 'nothing goes out',
  link: 'its card is down',
}
const BOUND_S = 45
const CUT = 'h3'
/** More are worth a lab for each way. */
const FEW_RUNS = 5
const STEPS = ['gone on the other hosts', 'the others gone on its own host']

/** When each end holds the other for failed, by serf, and when names are gone. */
const apart = ({ nodes, serfs }: Both, began: number) => {
  const [one, two, cut] = nodes as [Both['nodes'][0], Both['nodes'][0], Both['nodes'][0]]
  const others = serfs.filter(({ host }) => host.name !== CUT)
  const cutSerf = serfs.find(({ host }) => host.name === CUT)!
  return {
    isolated: () => cut.partition()?.isolated === true,
    'gone on the other hosts': () => [one, two].every(({ addressOf }) => !addressOf(cut.role)),
    'the others gone on its own host': () => [one, two].every(({ role }) => !cut.addressOf(role)),
    plainGone: () =>
      lastOf(others.map(({ sights }) => sights.when(cutSerf.name, ['failed'], began))),
    plainApart: () =>
      lastOf(others.map(({ name }) => cutSerf.sights.when(name, ['failed'], began))),
  }
}

const measure = (context: Context, how: How, runs: number): Promise<Figure[]> =>
  withLab(context, 3, async (lab) => {
    const { signal } = context
    const both = await startBoth(lab, signal)
    const tally = () => createTally(BOUND_S)
    const [isolated, gone, healed] = [tally(), tally(), tally()]
    const [plainGone, plainHealed] = [tally(), tally()]
    const steps = createStepTimes(STEPS)
    const early = await series(context, WORDS[how], runs, async () => {
      await untilBothWhole(both, signal)
      await pause(anyMoment(), signal)
      const began = Date.now()
      await lab.cut({ host: CUT, how })
      const { isolated: isolatedAt, ...seen } = await instantsOf(apart(both, began), {
        began,
        boundS: BOUND_S,
        signal,
      })
      isolated.add(began, isolatedAt)
      gone.add(began, seen['gone on the other hosts'])
      plainGone.add(began, seen.plainGone)
      steps.add(began, seen)
      const heals = Date.now()
      await lab.heal()
      const back = await instantsOf(
        { nodes: () => isWhole(both.nodes), serfs: () => serfsKnow(both.serfs) },
        { began: heals, boundS: BOUND_S, signal },
      )
      healed.add(heals, back.nodes)
      plainHealed.add(heals, back.serfs)
    })
    return [
      {
        name: `a host is cut off, ${WORDS[how]}: it reports the cut`,
        measured: `from the cut of one of three hosts until its own node reports \`isolated\` in partition.json${isolated.late()}${early}`,
        unit: 's',
        samples: isolated.samples,
        target: { of: 'max', atMost: 12 },
        steps: steps.samples,
      },
      {
        name: `a host is cut off, ${WORDS[how]}: its name is gone`,
        measured: `from the cut until its name is in no hosts file of the other two${gone.late()}; compared: until the bare Serf agents on both other hosts report the failure`,
        unit: 's',
        samples: gone.samples,
        ...plainOf('bare Serf', plainGone),
      },
      {
        name: `a host is cut off, ${WORDS[how]}: healed`,
        measured: `once both sides list each other as failed: from the end of the cut until all three nodes list all three, miss none and have every name in the hosts file${healed.late()}; compared: until every bare Serf agent lists every other one as alive`,
        unit: 's',
        samples: healed.samples,
        ...plainOf('bare Serf', plainHealed),
        target: { of: 'p95', atMost: 15 },
      },
    ]
  })

/** One of three hosts is cut off in each of the three ways, and healed. */
export const cuts: Scenario = {
  name: 'cuts',
  title: 'one of three hosts is cut off, and healed',
  run: async (context) => {
    const runs = context.runs(20)
    const of = (how: How) => measure(context, how, runs)
    return await eachOf(HOWS, of, { sideBySide: runs > FEW_RUNS })
  },
}
