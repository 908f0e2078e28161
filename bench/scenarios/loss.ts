import { pause } from '../../src/lib/time.ts'
import type { Context, Scenario } from '../kit/context.ts'
import type { Figure } from '../kit/figure.ts'
import { eachOf } from '../lab/each-of.ts'
import { startBoth, untilBothWhole } from '../lab/lab-cluster.ts'
import type { WatchedNode } from '../lab/lab-files.ts'
import { series } from '../lab/series.ts'
import type { Sights } from '../lab/sights.ts'
import { withLab } from '../lab/with-lab.ts'

const LEVELS = [10, 20, 40] as const
const HOSTS = 4
const LOOK_MS = 20

/** How often a serf held somebody for failed who runs. */
const failuresOf = (all: readonly { sights: Sights }[], since: number): number =>
  all
    .flatMap(({ sights }) => sights.all())
    .filter(({ what, at }) => what === 'failed' && at >= since).length

/** How often a name went out of a hosts file; looked at until the deadline. */
const namesLost = async (
  nodes: readonly WatchedNode[],
  { until, signal }: { until: number; signal: AbortSignal },
): Promise<number> => {
  const has = new Map<string, boolean>()
  let lost = 0
  while (Date.now() < until) {
    signal.throwIfAborted()
    for (const { role: of, addressOf } of nodes) {
      for (const { role } of nodes) {
        const isThere = addressOf(role) !== undefined
        if (!isThere && has.get(`${of} ${role}`)) lost += 1
        has.set(`${of} ${role}`, isThere)
      }
    }
    await pause(LOOK_MS)
  }
  return lost
}

const measure = (context: Context, level: number, seconds: number): Promise<Figure[]> =>
  withLab(context, HOSTS, async (lab) => {
    const { signal } = context
    const both = await startBoth(lab, signal)
    const nodeHours = (HOSTS * seconds) / 3_600
    const [failed, lost, plain]: [number[], number[], number[]] = [[], [], []]
    const early = await series(context, `${level} %`, context.runs(1), async () => {
      await untilBothWhole(both, signal)
      const began = Date.now()
      await lab.loss(level)
      lost.push(
        (await namesLost(both.nodes, { until: began + seconds * 1000, signal })) / nodeHours,
      )
      failed.push(failuresOf(both.nodes, began) / nodeHours)
      plain.push(failuresOf(both.serfs, began) / nodeHours)
      await lab.heal()
    })
    const watched = `${HOSTS} hosts that each lose this share of what comes in, for ${seconds} s, added up over all of them${early}`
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

/** Nobody is dead, and packets are lost. */
export const loss: Scenario = {
  name: 'loss',
  title: 'hosts that lose packets',
  run: async (context) => {
    const seconds = context.amount(300, 20)
    const of = (level: number) => measure(context, level, seconds)
    return await eachOf(LEVELS, of, { sideBySide: seconds > 60 })
  },
}
