import { containerAddress, resolveFromHostsFile } from '../../test/support/cluster.ts'
import { docker } from '../../test/support/docker.ts'
import { assertSameFile, findHostsFile, lookupAddress } from '../kit/hosts-file.ts'
import { readNodeLog, whenLogged } from '../kit/node-log.ts'
import { nodeFile, removeContainers, runPlain, startNodes } from '../kit/nodes.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { createStepTimes } from '../kit/step-times.ts'
import { until } from '../kit/until.ts'
import { type Figure, overhead } from '../report/figure.ts'

const STEPS = [
  "the node's container runs",
  'its agent logs its first line',
  'its Serf is up',
  "its child's container is created",
  'its child runs',
  'its Serf advertises its service',
  'its role is in the hosts file',
]

const plainStart = async (context: ScenarioContext, run: number): Promise<number> => {
  const startedAt = Date.now()
  const plain = await runPlain(context, `plain-${run}`)
  const runningAt = await context.events.next(plain, 'start', startedAt)
  await removeContainers(plain)
  return (runningAt - startedAt) / 1000
}

/** Starts a node with one child, and measures until a child of another node resolves its role. */
export const start: Scenario = {
  name: 'start',
  title: 'a node starts with one child',
  run: async (context) => {
    const { cluster, events, signal } = context
    const [watcher] = await startNodes(context, ['watcher'])
    const path = await findHostsFile(watcher!.child)
    await assertSameFile(watcher!.child, path)
    const steps = createStepTimes(STEPS)

    const nodeStart = async (run: number): Promise<number> => {
      const role = `fresh${run}`
      const startedAt = Date.now()
      const node = await cluster.start(role, { role, yml: nodeFile('app') })
      await until(`${role} is in ${path}`, () => lookupAddress(path, role), { signal })
      const resolvedAt = Date.now()
      if ((await resolveFromHostsFile(watcher!.child, role)) !== (await containerAddress(node))) {
        throw new Error(`${role} does not resolve to the address of ${node}`)
      }
      const child = cluster.child(role, 'app')
      await docker('stop', node)
      // Read the log after the stop, because its last line may come after the name resolves.
      const log = await readNodeLog(node)
      steps.add(startedAt, {
        "the node's container runs": await events.next(node, 'start', startedAt),
        'its agent logs its first line': log[0]?.at,
        'its Serf is up': whenLogged(log, /^serf is up/),
        "its child's container is created": await events.next(child, 'create', startedAt),
        'its child runs': await events.next(child, 'start', startedAt),
        'its Serf advertises its service': whenLogged(log, /^other nodes now see the service/),
        'its role is in the hosts file': resolvedAt,
      })
      await removeContainers(node, child)
      return (resolvedAt - startedAt) / 1000
    }

    const [nodes, plain]: [number[], number[]] = [[], []]
    for (let run = 1; run <= context.runs(7); run += 1) {
      context.note(`run ${run}`)
      plain.push(await plainStart(context, run))
      nodes.push(await nodeStart(run))
    }
    const figure: Figure = {
      name: 'start of a node with one child',
      measured:
        "from the call of `docker run -d` until the hosts file of another node's child has the node's role, so that the name resolves; compared: from the call of `docker run -d` for the same child until the engine reports that it runs",
      unit: 's',
      samples: nodes,
      plain: { what: 'docker run -d', samples: plain },
      steps: steps.samples,
    }
    const overheadName = 'extra time to start a node, over `docker run -d`'
    return [figure, overhead(figure, overheadName, { of: 'median', atMost: 0.8 })]
  },
}
