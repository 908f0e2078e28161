import { pause } from '../../src/lib/time.ts'
import { docker } from '../../test/support/docker.ts'
import { nodeFile, runPlain, startNodes } from '../kit/nodes.ts'
import { getContainerPid } from '../kit/processes.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { createStepTimes } from '../kit/step-times.ts'
import type { Figure } from '../report/figure.ts'

/** After this uptime, both Docker and Serfnode reset their restart backoff. */
const STEADY_MS = 11_000
const CHILDREN = ['first', 'second', 'third', 'fourth']

/** Kills the containers round-robin, each only after its backoff has been reset. */
const createRoundRobin = (containers: readonly string[], signal: AbortSignal) => {
  const since = new Map<string, number>()
  let turn = 0
  return async (kill: (container: string) => Promise<number>): Promise<void> => {
    const container = containers[turn++ % containers.length]!
    const steadyAt = (since.get(container) ?? 0) + STEADY_MS
    await pause(Math.max(0, steadyAt - Date.now()), signal)
    signal.throwIfAborted()
    since.set(container, await kill(container))
  }
}

const startVictims = async (context: ScenarioContext) => {
  const roles = ['one', 'two']
  await startNodes(context, roles, nodeFile('app', ...CHILDREN))
  const children = roles.flatMap((role) =>
    CHILDREN.map((child) => context.cluster.child(role, child)),
  )
  const plain: string[] = []
  for (const name of CHILDREN) {
    plain.push(await runPlain(context, `plain-${name}`, '--restart', 'always'))
  }
  await pause(STEADY_MS, context.signal)
  return { children, plain }
}

/** Measures how long a child takes to run again after `docker kill`, and after a crash. */
export const child: Scenario = {
  name: 'child',
  title: 'a child is killed',
  run: async (context) => {
    const { events, signal } = context
    const victims = await startVictims(context)
    const nextChild = createRoundRobin(victims.children, signal)
    const nextPlain = createRoundRobin(victims.plain, signal)
    const steps = createStepTimes(['the engine reports that it died', 'it runs again'])
    const times = { killed: [] as number[], crashed: [] as number[], plain: [] as number[] }

    const dockerKill = async (container: string): Promise<number> => {
      const startedAt = Date.now()
      await docker('kill', container)
      const died = await events.next(container, 'die', startedAt)
      const restartedAt = await events.next(container, 'start', startedAt)
      steps.add(startedAt, {
        'the engine reports that it died': died,
        'it runs again': restartedAt,
      })
      times.killed.push((restartedAt - startedAt) / 1000)
      return restartedAt
    }
    const crash = (samples: number[]) => async (container: string) => {
      const pid = await getContainerPid(container)
      const startedAt = Date.now()
      process.kill(pid, 'SIGKILL')
      const restartedAt = await events.next(container, 'start', startedAt)
      samples.push((restartedAt - startedAt) / 1000)
      return restartedAt
    }

    for (let run = 1; run <= context.runs(30); run += 1) {
      context.note(`run ${run}`)
      await nextChild(dockerKill)
      await nextPlain(crash(times.plain))
      await nextChild(crash(times.crashed))
    }
    const figures: Figure[] = [
      {
        name: 'a child runs again after `docker kill`',
        measured:
          'from the call of `docker kill` for a child until the engine reports that it runs again; compared: a container of `--restart always` that crashes, since Docker restarts nothing after `docker kill`',
        unit: 's',
        samples: times.killed,
        plain: { what: '--restart always, crashed', samples: times.plain },
        target: { of: 'p95', atMost: 0.6 },
        steps: steps.samples,
      },
      {
        name: 'a child runs again after a crash',
        measured:
          "from a SIGKILL to the child's first process, bypassing the engine, until the engine reports that it runs again; compared: the same with a container of `--restart always`. All had run for at least 11 s",
        unit: 's',
        samples: times.crashed,
        plain: { what: '--restart always', samples: times.plain },
      },
    ]
    return figures
  },
}
