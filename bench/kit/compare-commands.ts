import { type Figure, withRatio } from '../report/figure.ts'
import type { ScenarioContext } from './scenario.ts'

export type Tool = 'serfnode' | 'compose'

type Comparison = Pick<Figure, 'name' | 'measured'> & {
  runs: number
  /** The target, as a multiple of Compose's time. */
  atMost: number
  /** Precedes each call of `run`, and is not timed. */
  prepare?(tool: Tool): Promise<unknown>
  run(tool: Tool): Promise<unknown>
}

/** Times a command of Serfnode and of Docker Compose in turn. */
export const compareCommands = async (
  context: Pick<ScenarioContext, 'runs' | 'note'>,
  { name, measured, runs, atMost, prepare, run }: Comparison,
): Promise<Figure[]> => {
  const samples: Record<Tool, number[]> = { serfnode: [], compose: [] }
  for (let count = 1; count <= context.runs(runs); count++) {
    context.note(`${name}, run ${count}`)
    for (const tool of ['serfnode', 'compose'] as const) {
      await prepare?.(tool)
      const start = performance.now()
      await run(tool)
      samples[tool].push(performance.now() - start)
    }
  }
  const plain = { what: 'Compose', samples: samples.compose }
  return withRatio({ name, measured, unit: 'ms', samples: samples.serfnode, plain }, atMost)
}
