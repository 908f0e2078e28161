import { pause } from '../../src/lib/time.ts'
import type { Context, Scenario } from '../kit/context.ts'
import type { Figure } from '../kit/figure.ts'
import { createStepTimes } from '../kit/steps.ts'
import { startDnsWatch } from '../lab/dns-watch.ts'
import { eachOf } from '../lab/each-of.ts'
import { instantsOf, lastOf } from '../lab/instants.ts'
import { anyMoment, bootBoth, startBoth, untilBothWhole } from '../lab/lab-cluster.ts'
import { series } from '../lab/series.ts'
import { createTally, plainOf } from '../lab/tally.ts'
import { withLab } from '../lab/with-lab.ts'

type Story = { hosts: number; dead: number; atMost: number }

const STORIES: readonly Story[] = [
  { hosts: 3, dead: 1, atMost: 8 },
  { hosts: 5, dead: 1, atMost: 8 },
  { hosts: 4, dead: 2, atMost: 14 },
]
const BOUND_S = 45
/**
 * Below serf, a dead member counts as one of the cluster for 30 s more. A node that is started again
 * has another member name, so that of the next death serf would be as slow to be sure as in a larger
 * cluster of which half is silent.
 */
const MEMORY_MS = 35_000
/** More are worth a lab for each story. */
const FEW_RUNS = 5
const STEPS = [
  'the first Serf reports it',
  'the last Serf reports it',
  'gone from the first hosts file',
  'from the last',
  'from the last DNS',
]

const nameOf = ({ hosts, dead }: Story): string =>
  dead === 1
    ? `one of ${hosts} hosts loses power: its name is gone`
    : `${dead} of ${hosts} hosts lose power at once: their names are gone`

const measure = (context: Context, story: Story): Promise<Figure> =>
  withLab(context, story.hosts, async (lab) => {
    const { signal } = context
    const both = await startBoth(lab, signal)
    const first = story.hosts - story.dead
    const [alive, dead] = [both.nodes.slice(0, first), both.nodes.slice(first)]
    const [aliveSerfs, deadSerfs] = [both.serfs.slice(0, first), both.serfs.slice(first)]
    const roles = dead.map(({ role }) => role)
    const watches = await Promise.all(alive.map((node) => startDnsWatch(context, node, roles)))
    const [gone, plain] = [createTally(BOUND_S), createTally(BOUND_S)]
    const steps = createStepTimes(STEPS)
    let killedAt = 0
    const early = await series(context, nameOf(story), context.runs(20), async () => {
      await untilBothWhole(both, signal)
      await pause(Math.max(0, killedAt + MEMORY_MS - Date.now()) + anyMoment(), signal)
      const hosts = dead.map(({ host }) => host)
      const began = Date.now()
      const killing = hosts.map((host) => lab.kill(host))
      const since = (at: number | undefined) => (at !== undefined && at >= began ? at : undefined)
      const failed = alive.flatMap(({ sights }) =>
        roles.map((role) => () => sights.when(role, ['failed'], began)),
      )
      const lacks = alive.map(
        ({ addressOf }) =>
          () =>
            !roles.some(addressOf),
      )
      const looking = instantsOf(
        {
          'the first Serf reports it': () => failed.map((at) => at()).find(Boolean),
          'the last Serf reports it': () => lastOf(failed.map((at) => at())),
          'gone from the first hosts file': () => lacks.some((is) => is()),
          'from the last': () => lacks.every((is) => is()),
          'from the last DNS': () =>
            lastOf(watches.flatMap((dns) => roles.map((role) => since(dns.goneSince(role))))),
          plain: () =>
            lastOf(
              aliveSerfs.flatMap(({ sights }) =>
                deadSerfs.map(({ name }) => sights.when(name, ['failed'], began)),
              ),
            ),
        },
        { began, boundS: BOUND_S, signal },
      )
      const [seen] = await Promise.all([looking, ...killing])
      const [inFiles, inDns] = [seen['from the last'], seen['from the last DNS']]
      gone.add(began, inFiles && inDns && Math.max(inFiles, inDns))
      plain.add(began, seen.plain)
      steps.add(began, seen)
      killedAt = Date.now()
      await bootBoth(both, hosts)
    })
    for (const watch of watches) watch.close()
    return {
      name: nameOf(story),
      measured: `from the power cut, which comes more than half a minute after the last one, until ${story.dead === 1 ? 'its name is' : 'their names are'} in no hosts file and no DNS of the nodes on the other hosts${gone.late()}${early}; compared: until the bare Serf agents on all other hosts report the failure`,
      unit: 's',
      samples: gone.samples,
      ...plainOf('bare Serf', plain),
      target: { of: 'p95', atMost: story.atMost },
      steps: steps.samples,
    }
  })

/** Power cuts, until nobody is led to what is dead. */
export const hostKilled: Scenario = {
  name: 'host-killed',
  title: 'hosts lose power',
  run: (context) => {
    const of = async (story: Story) => [await measure(context, story)]
    return eachOf(STORIES, of, { sideBySide: context.runs(20) > FEW_RUNS })
  },
}
