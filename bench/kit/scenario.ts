import type { Docker } from '../../src/drivers/docker/client.ts'
import type { TestCluster } from '../../test/support/cluster.ts'
import type { Figure } from '../report/figure.ts'
import type { EngineEvents } from './engine-events.ts'

/** What a scenario receives. All times are wall-clock milliseconds (`Date.now`). */
export type ScenarioContext = {
  /** Names and labels everything that the scenario starts. Cleaned up before and after it. */
  cluster: TestCluster
  docker: Docker
  events: EngineEvents
  /** The number of runs: `usual`, unless the command line overrides it. */
  runs: (usual: number) => number
  /** Picks the smaller amount under `--quick`, such as seconds to watch or files to read. */
  amount: (usual: number, quick: number) => number
  note: (text: string) => void
  /** Registers a cleanup, which also runs when the scenario is interrupted. */
  atEnd: (cleanup: () => Promise<void>) => void
  signal: AbortSignal
}

export type Scenario = {
  name: string
  title: string
  run: (context: ScenarioContext) => Promise<Figure[]>
}
