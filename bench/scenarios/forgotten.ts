import { pause } from '../../src/lib/time.ts'
import type { Context, Scenario } from '../kit/context.ts'
import { until } from '../kit/until.ts'
import { instantsOf } from '../lab/instants.ts'
import { anyMoment, type Both, startBoth } from '../lab/lab-cluster.ts'
import { isWhole } from '../lab/lab-files.ts'
import { removeSerfs, serfsKnow } from '../lab/lab-serfs.ts'
import { series } from '../lab/series.ts'
import type { Sights } from '../lab/sights.ts'
import { createTally, plainOf, type Tally } from '../lab/tally.ts'
import { withLab } from '../lab/with-lab.ts'

const HALVES = [
  ['h1', 'h2'],
  ['h3', 'h4'],
] as const
const BOUND_S = 60
/**
 * Serf looks every 15 s whom it may forget. Below it, who has failed is told news for 30 s more, which
 * would heal a shorter cut.
 */
const MEMORY_MS = 32_000
const FORGOTTEN_MS = 120_000
/** Plain serfs stay apart for ever: they are waited for in the first run only. */
const PLAIN_RUNS = 1
/** Side by side: each waits most of the time. */
const LABS = 3

const halfOf = (host: string): number => HALVES.findIndex((half) => half.some((h) => h === host))

const haveForgotten = (
  all: readonly { host: string; name: string; sights: Sights }[],
  since: number,
): boolean =>
  all.every(({ host, sights }) => {
    const others = all.filter((other) => halfOf(other.host) !== halfOf(host))
    if (!others.every(({ name }) => sights.when(name, ['reap'], since))) return false
    const failed = sights.all().filter(({ what, at }) => what === 'failed' && at >= since)
    return Date.now() - Math.max(0, ...failed.map(({ at }) => at)) > MEMORY_MS
  })

const nodesOf = ({ nodes }: Both) =>
  nodes.map(({ host, role, sights }) => ({ host, name: role, sights }))
const serfsOf = ({ serfs }: Both) =>
  serfs.map(({ host, name, sights }) => ({ host: host.name, name, sights }))

type Lane = { lane: number; runs: number }
type Tallies = { healed: Tally; plain: Tally }

const measure = (context: Context, { lane, runs }: Lane, tallies: Tallies): Promise<string> =>
  withLab(context, 4, async (lab) => {
    const { signal } = context
    // Without PEER: once they are joined, nothing but memory says where the others are.
    const env = { SERFNODE_RECONNECT_TIMEOUT: '5s' }
    const serf = { reconnect_timeout: '5s' }
    const both = await startBoth(lab, signal, { env, hasPeer: false, serf })
    return series(context, `lab ${lane}`, runs, async (run) => {
      const isPlain = run <= PLAIN_RUNS
      const whole = () => isWhole(both.nodes) || undefined
      await until('the nodes know each other', whole, { signal, withinMs: 120_000, everyMs: 50 })
      await pause(anyMoment(), signal)
      const began = Date.now()
      await lab.split(...HALVES)
      const forgot = () =>
        (haveForgotten(nodesOf(both), began) &&
          (!isPlain || haveForgotten(serfsOf(both), began))) ||
        undefined
      await until('the halves have forgotten each other', forgot, {
        signal,
        withinMs: FORGOTTEN_MS,
        everyMs: 50,
      })
      const heals = Date.now()
      await lab.heal()
      const back = await instantsOf(
        { nodes: () => isWhole(both.nodes), serfs: () => !isPlain || serfsKnow(both.serfs) },
        { began: heals, boundS: BOUND_S, signal },
      )
      tallies.healed.add(heals, back.nodes)
      if (!isPlain) return
      tallies.plain.add(heals, back.serfs)
      await removeSerfs(lab)
    })
  })

/** Two halves are cut apart for longer than serf remembers, and healed. */
export const forgotten: Scenario = {
  name: 'forgotten',
  title: 'halves that have forgotten each other are healed',
  run: async (context) => {
    const runs = context.runs(20)
    const tallies = { healed: createTally(BOUND_S), plain: createTally(BOUND_S) }
    const share = (lab: number) => Math.ceil((runs - lab) / LABS)
    const lanes = runs < 2 * LABS ? [runs] : Array.from({ length: LABS }, (_, lab) => share(lab))
    const early = await Promise.all(
      lanes.map((each, at) => measure(context, { lane: at + 1, runs: each }, tallies)),
    )
    return [
      {
        name: 'a cut longer than Serf remembers: healed',
        measured: `four hosts are cut into two halves, with a reconnect timeout of 5 s, until Serf lists none of the other half, and for half a minute more. From the end of that cut until all four nodes list all four, miss none and have every name in the hosts file${tallies.healed.late()}${early.join('')}; compared: until every bare Serf agent lists every other one as alive, once in each lab`,
        unit: 's',
        samples: tallies.healed.samples,
        ...plainOf('bare Serf', tallies.plain),
        target: { of: 'p95', atMost: 15 },
      },
    ]
  },
}
