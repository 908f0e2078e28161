import { docker } from '../../test/support/docker.ts'
import { CHARGED_MEMORY } from '../kit/cgroup.ts'
import {
  EVERY_S,
  findIds,
  idleServices,
  SERVICES,
  type Subjects,
  WATCH_S,
  watchCost,
} from '../kit/idle-cost.ts'
import { startNodes } from '../kit/nodes.ts'
import { createPlainSerfs } from '../kit/plain-serfs.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { SERF_CONTAINER, startSerfs } from '../lab/lab-serfs.ts'
import { setUpSerfnode } from '../lab/orchestrators.ts'
import { withLab } from '../lab/with-lab.ts'
import { type Figure, withRatio } from '../report/figure.ts'

const compareWithSerf = async (
  context: ScenarioContext,
  subject: { name: string; setup: string; maxMb: number; maxCpuRatio: number },
  ours: Subjects,
  serfs: Subjects,
): Promise<Figure[]> => {
  const [cost, bare] = await Promise.all([watchCost(context, ours), watchCost(context, serfs)])
  const toFigure = (kind: keyof typeof cost, name: string, measured: string): Figure => ({
    name,
    measured,
    unit: kind === 'cpu' ? '%' : 'MB',
    samples: cost[kind],
    plain: { what: 'bare Serf', samples: bare[kind] },
  })
  const memory = `memory of ${subject.name}`
  const method = `${CHARGED_MEMORY}, of ${subject.setup}, every ${EVERY_S} s for ${WATCH_S} s; compared: a bare Serf agent from the same image in a cluster of three`
  const cpuMethod = 'the CPU time of the same cgroups during that time, in percent of one core'
  return [
    { ...toFigure('charged', memory, method), target: { of: 'median', atMost: subject.maxMb } },
    toFigure('rss', `${memory} (RSS)`, 'the sum of VmRSS of its processes'),
    toFigure('pss', `${memory} (PSS)`, 'the sum of their Pss'),
    ...withRatio(toFigure('cpu', `CPU of ${subject.name}`, cpuMethod), subject.maxCpuRatio),
  ]
}

export const idle: Scenario = {
  name: 'idle',
  title: 'three nodes with one child each, idle',
  run: async (context) => {
    const toIds = (started: readonly { container: string }[]) =>
      Promise.all(started.map(({ container }) => findIds(docker, container)))
    return compareWithSerf(
      context,
      { name: 'an idle node', setup: 'each of three nodes', maxMb: 30, maxCpuRatio: 2 },
      await toIds(await startNodes(context, ['one', 'two', 'three'])),
      await toIds(await createPlainSerfs(context).startAll(['serf1', 'serf2', 'serf3'])),
    )
  },
}

export const idleHost: Scenario = {
  name: 'idle-host',
  title: `three hosts with ${SERVICES} services, idle`,
  run: (context) =>
    withLab(context, 3, async (lab) => {
      await (await setUpSerfnode(lab)).up(idleServices())
      await startSerfs(lab, context.signal)
      const toIds = (...names: string[]) =>
        Promise.all(lab.hosts.map((host) => findIds(host.docker, ...names)))
      const setup = `the node and the router of each of three hosts with ${SERVICES} services in all, and with wireguard-go`
      return compareWithSerf(
        context,
        { name: 'an idle host', setup, maxMb: 50, maxCpuRatio: 3 },
        await toIds('serfnode-host', 'serfnode-router'),
        await toIds(SERF_CONTAINER),
      )
    }),
}
