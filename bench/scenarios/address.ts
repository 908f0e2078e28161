import { pause } from '../../src/lib/time.ts'
import type { Lab } from '../../test/support/lab/lab.ts'
import { type LabNode, startNode } from '../../test/support/lab/nodes.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { createStepTimes } from '../kit/step-times.ts'
import { until } from '../kit/until.ts'
import { baseline, createDurations, type Durations } from '../lab/durations.ts'
import { latest, observeInstants } from '../lab/instants.ts'
import { removeSerfs, SERF_CONFIG, SERF_CONTAINER, startSerfs } from '../lab/lab-serfs.ts'
import type { LoggedMemberEvent } from '../lab/member-log.ts'
import { randomDelayMs } from '../lab/paired-cluster.ts'
import { runCases } from '../lab/run-cases.ts'
import { runSeries } from '../lab/run-series.ts'
import { isConverged, watchNode } from '../lab/watched-node.ts'
import { withLab } from '../lab/with-lab.ts'
import type { Figure } from '../report/figure.ts'

const MOVED_HOST = 'h3'
const TIMEOUT_S = 30
/** Bare Serf never learns the new address, so it is measured in the first run only. */
const PLAIN_RUNS = 1
const STEPS = ['in the first hosts file', 'in the last']

type AddressCase = 'runs on' | 'started again'

/** Starts nodes with only a token. Each detects its host's address, and a relay publishes its ports. */
const startNodes = async (lab: Lab): Promise<LabNode[]> => {
  const [first, ...rest] = lab.hosts
  const seed = await startNode(first!, { role: 'n1', env: { SERFNODE_REACH: 'hosts' } })
  await seed.inside('/me')
  const env = { PEER: await seed.inside('serfnode', 'token') }
  const others = rest.map((host) => startNode(host, { role: host.name.replace('h', 'n'), env }))
  return [seed, ...(await Promise.all(others))]
}

/** Changes the host's address. In the restart case, the container is killed first. */
const move = async (
  lab: Lab,
  variant: AddressCase,
  container: string,
  to: string,
): Promise<number> => {
  const host = lab.host(MOVED_HOST)
  if (variant === 'runs on') {
    const startedAt = Date.now()
    await lab.readdress(MOVED_HOST, to)
    return startedAt
  }
  await host.docker('kill', '-s', 'KILL', container)
  const before = host.address
  await lab.readdress(MOVED_HOST, to)
  // Bare Serf must be given the address that a node detects by itself.
  if (container === SERF_CONTAINER)
    await host.exec(['sed', '-i', `s/${before}:/${to}:/`, SERF_CONFIG])
  const startedAt = Date.now()
  await host.docker('start', container)
  return startedAt
}

/** Starts new agents for each run, because one that has moved never rejoins. */
const plainMove = async (
  context: ScenarioContext,
  lab: Lab,
  variant: AddressCase,
  to: string,
  plain: Durations,
) => {
  const { signal } = context
  const serfs = await startSerfs(lab, signal)
  const moved = serfs.find(({ host }) => host.name === MOVED_HOST)!
  const others = serfs.filter((serf) => serf !== moved)
  const startedAt = await move(lab, variant, moved.container, to)
  const isRejoin = ({ memberName, type, address, at }: LoggedMemberEvent) =>
    memberName === moved.name && type === 'join' && address === to && at >= startedAt
  const observed = await observeInstants(
    { all: () => latest(others.map(({ memberLog }) => memberLog.all().find(isRejoin)?.at)) },
    { startedAt, timeoutS: TIMEOUT_S, signal },
  )
  plain.add(startedAt, observed.all)
  await removeSerfs(lab)
}

/** Returns a generator of unused addresses. */
const createAddresses = (): (() => string) => {
  let last = 119
  return () => {
    last = last >= 250 ? 120 : last + 1
    return `10.77.0.${last}`
  }
}

const measure = async (
  context: ScenarioContext,
  { lab, nodes, next }: AddressLab,
  variant: AddressCase,
): Promise<Figure> => {
  const { signal } = context
  const moved = nodes.find(({ host }) => host === MOVED_HOST)!
  const others = nodes.filter((node) => node !== moved)
  const [durations, plain] = [createDurations(TIMEOUT_S), createDurations(TIMEOUT_S)]
  const steps = createStepTimes(STEPS)
  const abortNote = await runSeries(context, variant, context.runs(20), async (run) => {
    const converged = () => isConverged(nodes) || undefined
    await until('the nodes know each other', converged, { signal, withinMs: 120_000, everyMs: 50 })
    await pause(randomDelayMs(), signal)
    const to = next()
    const startedAt = await move(lab, variant, moved.node.container, to)
    const checks = others.map(
      ({ lookup }) =>
        () =>
          lookup(moved.role) === to,
    )
    const observed = await observeInstants(
      {
        'in the first hosts file': () => checks.some((check) => check()),
        'in the last': () => checks.every((check) => check()),
      },
      { startedAt, timeoutS: TIMEOUT_S, signal },
    )
    durations.add(startedAt, observed['in the last'])
    steps.add(startedAt, observed)
    if (run <= PLAIN_RUNS) await plainMove(context, lab, variant, next(), plain)
  })
  const from =
    variant === 'runs on'
      ? 'from the moment at which the host of a running node has a new address'
      : 'a node was killed, and its host got a new address before the node starts again: from the call of `docker start`'
  return {
    name: variant === 'runs on' ? 'a host gets a new address' : 'a node starts with a new address',
    measured: `${from} until the hosts files of the nodes on the other two hosts have it${durations.timeoutNote()}${abortNote}; compared: until two bare Serf agents list the third one as alive at its new address, measured once`,
    unit: 's',
    samples: durations.samples,
    ...baseline('bare Serf', plain),
    target: { of: 'p95', atMost: 10 },
    steps: steps.samples,
  }
}

type AddressLab = { lab: Lab; nodes: Awaited<ReturnType<typeof watchNode>>[]; next: () => string }

/** A host's address changes, once while its node runs and once while it is down. */
export const address: Scenario = {
  name: 'address',
  title: 'a host gets a new address',
  run: (context) =>
    withLab(context, 3, async (lab) => {
      const nodes = await Promise.all((await startNodes(lab)).map((node) => watchNode(lab, node)))
      const addressLab = { lab, nodes, next: createAddresses() }
      const variants = ['runs on', 'started again'] as const
      const measureCase = async (variant: AddressCase) => [
        await measure(context, addressLab, variant),
      ]
      return await runCases(variants, measureCase, { concurrent: false })
    }),
}
