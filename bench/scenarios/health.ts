import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { inside } from '../../test/support/inside.ts'
import type { Lab } from '../../test/support/lab/lab.ts'
import { lookupAddress } from '../kit/hosts-file.ts'
import { CHILD, startNodes } from '../kit/nodes.ts'
import { getContainerPid } from '../kit/processes.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { until } from '../kit/until.ts'
import { startSwarm } from '../lab/swarm-task.ts'
import { withLab } from '../lab/with-lab.ts'
import type { Figure } from '../report/figure.ts'

const CHECK = { test: 'test ! -e /tmp/unhealthy', interval: '1s', timeout: '20s', retries: 1 }
const ROLES = ['one', 'two', 'flaky']

/** Returns a test of whether a role is in a node's hosts file, JSON files and DNS. */
const createRoleProbe = async (container: string, hostsFile: string) => {
  const root = `/proc/${await getContainerPid(container)}/root`
  const dns = join(root, 'run/serfnode/dns/hosts')
  const has = (path: string, text: string) => readFileSync(path, 'latin1').includes(text)
  return (role: string): boolean[] => [
    lookupAddress(hostsFile, role) !== undefined,
    has(`${root}/serfnode/serfnodes_by_role.json`, `"${role}"`),
    readdirSync(dns).some((file) => has(join(dns, file), ` ${role}.serf`)),
  ]
}

/**
 * Measures how long a child's name takes to disappear when its health check fails, and to return.
 * Alternates with a Docker Swarm task.
 */
export const health: Scenario = {
  name: 'health',
  title: 'a child is unhealthy',
  run: (context) => withLab(context, 1, (lab) => measure(context, lab)),
}

const measure = async (context: ScenarioContext, lab: Lab): Promise<Figure[]> => {
  const { events, signal } = context
  const app = { ...CHILD, healthcheck: CHECK, restart_unhealthy: 'never' }
  const nodes = await startNodes(context, ROLES, JSON.stringify({ children: { app } }))
  const [flaky] = nodes.splice(2)
  const probes = await Promise.all(
    nodes.map((node) => createRoleProbe(node.container, node.hostsFile)),
  )
  const untilKnown = (isKnown: boolean): Promise<number> => {
    const allAgree = () => probes.every((probe) => probe('flaky').every((has) => has === isKnown))
    return until('all agree', () => (allAgree() ? Date.now() : undefined), {
      signal,
      withinMs: 60_000,
    })
  }
  const swarm = await startSwarm(lab, signal)
  const times = { gone: [] as number[], back: [] as number[], swarm: [] as number[] }
  for (let run = 1; run <= context.runs(30); run += 1) {
    context.note(`run ${run}`)
    for (const [verb, status, samples] of [
      ['touch', 'unhealthy', times.gone],
      ['rm', 'healthy', times.back],
    ] as const) {
      const startedAt = Date.now()
      await inside(flaky!.child, verb, '/tmp/unhealthy')
      const eventTime = events.next(flaky!.child, `health_status: ${status}`, startedAt)
      const agreedAt = await untilKnown(verb === 'rm')
      samples.push((agreedAt - (await eventTime)) / 1000)
    }
    times.swarm.push(await swarm.measureUnhealthy())
  }
  const measured = (status: string) =>
    `from the engine's event that the child is ${status} until hosts file, JSON and DNS of two other nodes agree`
  const figures: Figure[] = [
    {
      name: "an unhealthy child's name is gone",
      measured: measured('unhealthy'),
      unit: 's',
      samples: times.gone,
      plain: { what: 'the address of a task of Docker Swarm', samples: times.swarm },
      target: { of: 'max', atMost: 1 },
    },
    {
      name: "a healthy child's name is back",
      measured: measured('healthy'),
      unit: 's',
      samples: times.back,
    },
  ]
  return figures
}
