import { pause } from '../../src/lib/time.ts'
import type { Lab } from '../../test/support/lab/lab.ts'
import { type LabNode, startNode } from '../../test/support/lab/nodes.ts'
import type { Context, Scenario } from '../kit/context.ts'
import type { Figure } from '../kit/figure.ts'
import { createStepTimes } from '../kit/steps.ts'
import { until } from '../kit/until.ts'
import { eachOf } from '../lab/each-of.ts'
import { instantsOf, lastOf } from '../lab/instants.ts'
import { anyMoment } from '../lab/lab-cluster.ts'
import { isWhole, watchNode } from '../lab/lab-files.ts'
import { PLAIN, removeSerfs, SERF_CONFIG, startSerfs } from '../lab/lab-serfs.ts'
import { series } from '../lab/series.ts'
import type { Sight } from '../lab/sights.ts'
import { createTally, plainOf, type Tally } from '../lab/tally.ts'
import { withLab } from '../lab/with-lab.ts'

const MOVES = 'h3'
const BOUND_S = 30
/** Bare serfs never follow: that is waited for in the first run only. */
const PLAIN_RUNS = 1
const STEPS = ['in the first hosts file', 'in the last']

type Story = 'runs on' | 'started again'

/** Nothing but the token: each finds its host's address, and a relay publishes its ports. */
const startNodes = async (lab: Lab): Promise<LabNode[]> => {
  const [first, ...rest] = lab.hosts
  const one = await startNode(first!, { role: 'n1', env: { SERFNODE_REACH: 'hosts' } })
  await one.inside('/me')
  const env = { PEER: await one.inside('serfnode', 'token') }
  const others = rest.map((host) => startNode(host, { role: host.name.replace('h', 'n'), env }))
  return [one, ...(await Promise.all(others))]
}

/** The host gets its address; on a host that is started again the container has died before. */
const move = async (lab: Lab, story: Story, container: string, to: string): Promise<number> => {
  const host = lab.host(MOVES)
  if (story === 'runs on') {
    const began = Date.now()
    await lab.readdress(MOVES, to)
    return began
  }
  await host.docker('kill', '-s', 'KILL', container)
  const before = host.address
  await lab.readdress(MOVES, to)
  // A bare serf is told by hand what a node finds out.
  if (container === PLAIN) await host.exec(['sed', '-i', `s/${before}:/${to}:/`, SERF_CONFIG])
  const began = Date.now()
  await host.docker('start', container)
  return began
}

/** Started anew for each run: one that has moved is lost for good. */
const plainMove = async (context: Context, lab: Lab, story: Story, to: string, plain: Tally) => {
  const { signal } = context
  const serfs = await startSerfs(lab, signal)
  const moved = serfs.find(({ host }) => host.name === MOVES)!
  const others = serfs.filter((serf) => serf !== moved)
  const began = await move(lab, story, moved.container, to)
  const isThere = ({ who, what, address, at }: Sight) =>
    who === moved.name && what === 'join' && address === to && at >= began
  const seen = await instantsOf(
    { all: () => lastOf(others.map(({ sights }) => sights.all().find(isThere)?.at)) },
    { began, boundS: BOUND_S, signal },
  )
  plain.add(began, seen.all)
  await removeSerfs(lab)
}

/** Addresses that no host had before. */
const createAddresses = (): (() => string) => {
  let last = 119
  return () => {
    last = last >= 250 ? 120 : last + 1
    return `10.77.0.${last}`
  }
}

const measure = async (
  context: Context,
  { lab, nodes, next }: Labelled,
  story: Story,
): Promise<Figure> => {
  const { signal } = context
  const moved = nodes.find(({ host }) => host === MOVES)!
  const others = nodes.filter((node) => node !== moved)
  const [tally, plain] = [createTally(BOUND_S), createTally(BOUND_S)]
  const steps = createStepTimes(STEPS)
  const early = await series(context, story, context.runs(20), async (run) => {
    const whole = () => isWhole(nodes) || undefined
    await until('the nodes know each other', whole, { signal, withinMs: 120_000, everyMs: 50 })
    await pause(anyMoment(), signal)
    const to = next()
    const began = await move(lab, story, moved.node.container, to)
    const has = others.map(
      ({ addressOf }) =>
        () =>
          addressOf(moved.role) === to,
    )
    const seen = await instantsOf(
      {
        'in the first hosts file': () => has.some((is) => is()),
        'in the last': () => has.every((is) => is()),
      },
      { began, boundS: BOUND_S, signal },
    )
    tally.add(began, seen['in the last'])
    steps.add(began, seen)
    if (run <= PLAIN_RUNS) await plainMove(context, lab, story, next(), plain)
  })
  const from =
    story === 'runs on'
      ? 'from the moment at which the host of a running node has another address'
      : 'a node was killed, and its host got another address before the node starts again: from the call of `docker start`'
  return {
    name:
      story === 'runs on' ? 'a host gets another address' : 'a node starts with another address',
    measured: `${from} until the hosts files of the nodes on the other two hosts have it${tally.late()}${early}; compared: until two bare Serf agents list the third one as alive at its new address, measured once`,
    unit: 's',
    samples: tally.samples,
    ...plainOf('bare Serf', plain),
    target: { of: 'p95', atMost: 10 },
    steps: steps.samples,
  }
}

type Labelled = { lab: Lab; nodes: Awaited<ReturnType<typeof watchNode>>[]; next: () => string }

/** A host gets another address, while its node runs and while it does not. */
export const address: Scenario = {
  name: 'address',
  title: 'a host gets another address',
  run: (context) =>
    withLab(context, 3, async (lab) => {
      const nodes = await Promise.all((await startNodes(lab)).map((node) => watchNode(lab, node)))
      const all = { lab, nodes, next: createAddresses() }
      const stories = ['runs on', 'started again'] as const
      const of = async (story: Story) => [await measure(context, all, story)]
      return await eachOf(stories, of, { sideBySide: false })
    }),
}
