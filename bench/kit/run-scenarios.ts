import { setMaxListeners } from 'node:events'
import { connectDocker } from '../../src/drivers/docker/client.ts'
import { describeError } from '../../src/lib/errors.ts'
import { pause, untilAborted } from '../../src/lib/time.ts'
import { testCluster } from '../../test/support/cluster.ts'
import { sweep, TEST_PREFIX } from '../../test/support/docker.ts'
import { discardFailureLogs } from '../../test/support/failure-logs.ts'
import type { Figure } from '../report/figure.ts'
import { followEngine } from './engine-events.ts'
import { PartialFailure } from './partial-failure.ts'
import type { Scenario, ScenarioContext } from './scenario.ts'

export type ScenarioResult = {
  scenario: string
  title: string
  tookS: number
  figures: Figure[]
  /** Why the scenario did not finish. */
  failed?: string
}

export type BenchRunOptions = {
  socketPath: string
  /** Overrides every scenario's default number of runs. */
  runs?: number
  quick: boolean
  /** Runs `work` under a title and shows its progress. */
  step: <T>(title: string, work: (note: (text: string) => void) => Promise<T>) => Promise<T>
  signal: AbortSignal
}

const QUICK_RUNS = 2
const clusterName = ({ name }: Scenario) => `bench-${name}`

/** Runs the scenarios sequentially. A failure does not stop the remaining ones. */
export const runScenarios = async (
  scenarios: readonly Scenario[],
  options: BenchRunOptions,
): Promise<ScenarioResult[]> => {
  // Containers left by a killed benchmark would distort the figures.
  for (const scenario of scenarios) sweep(`${TEST_PREFIX}${clusterName(scenario)}`)
  const docker = connectDocker({ socketPath: options.socketPath })
  const results: ScenarioResult[] = []
  for (const scenario of scenarios) {
    if (options.signal.aborted) break
    results.push(await runScenario(scenario, docker, options))
  }
  return results
}

const runScenario = async (
  scenario: Scenario,
  docker: ScenarioContext['docker'],
  { runs, quick, step, signal: stop }: BenchRunOptions,
): Promise<ScenarioResult> => {
  const started = performance.now()
  const finished = new AbortController()
  const signal = AbortSignal.any([stop, finished.signal])
  // Each connection adds a listener, and Node warns of a leak above ten.
  setMaxListeners(0, signal)
  const identity = { scenario: scenario.name, title: scenario.title }
  const tookS = () => Math.round((performance.now() - started) / 1000)
  const cleanups: (() => Promise<void>)[] = []
  let cluster: ScenarioContext['cluster'] | undefined
  try {
    cluster = testCluster(clusterName(scenario))
    const scenarioCluster = cluster
    const events = await followEngine(docker, signal)
    const run = (note: ScenarioContext['note']) =>
      scenario.run({
        cluster: scenarioCluster,
        docker,
        events,
        runs: (usual) => runs ?? (quick ? QUICK_RUNS : usual),
        amount: (usual, small) => (quick ? small : usual),
        note,
        atEnd: (work) => {
          cleanups.push(work)
        },
        signal,
      })
    const figures = await step(`${scenario.name}: ${scenario.title}`, (note) =>
      Promise.race([run(note), interrupted(signal)]),
    )
    discardFailureLogs()
    return { ...identity, tookS: tookS(), figures }
  } catch (error) {
    const failed = stop.aborted ? INTERRUPTED : describeError(error)
    const figures = error instanceof PartialFailure ? [...error.figures] : []
    return { ...identity, tookS: tookS(), figures, failed }
  } finally {
    finished.abort()
    for (const outcome of await Promise.allSettled(cleanups.map((work) => work()))) {
      if (outcome.status === 'rejected') console.error(`clean up: ${describeError(outcome.reason)}`)
    }
    if (cluster) await cleanUp(cluster, stop.aborted)
  }
}

const INTERRUPTED = 'interrupted'

/** Rejects on abort, because a scenario may be in minutes of work that ignores the signal. */
const interrupted = async (signal: AbortSignal): Promise<never> => {
  await untilAborted(signal)
  throw new Error(INTERRUPTED)
}

const SWEEPS = 4
const SWEEP_INTERVAL_MS = 1_000

/** After an interruption, pending engine calls may still create containers, so sweep repeatedly. */
const cleanUp = async (
  cluster: ScenarioContext['cluster'],
  wasInterrupted: boolean,
): Promise<void> => {
  for (let attempt = 0; attempt < (wasInterrupted ? SWEEPS : 1); attempt += 1) {
    if (attempt > 0) await pause(SWEEP_INTERVAL_MS)
    try {
      cluster[Symbol.dispose]()
    } catch (error) {
      // The figures are still valid, and the next run sweeps again.
      console.error(`clean up ${cluster.cluster}: ${describeError(error)}`)
    }
  }
}
