import type { Figure } from '../report/figure.ts'
import { median } from '../report/stats.ts'
import type { ScenarioContext } from './scenario.ts'

export type Tool = 'serfnode' | 'compose'

export type Comparison = Pick<Figure, 'name' | 'measured'> & {
  runs: number
  /** What runs as the tool `compose`, if it is not Compose. */
  peer?: string
  /** The target, from the median of the peer. */
  atMostMs?: ((peerMs: number) => number) | undefined
  /** Precedes each call of `run`, and is not timed. */
  prepare?(tool: Tool): Promise<unknown>
  /** Resolves to its own duration in ms, if it knows it better than its caller. */
  run(tool: Tool): Promise<unknown>
}

/** For Compose's `down`. Docker 20.10 may miscount the containers of a large project, and then keeps its network. */
export const unlessNetworkStays = (error: unknown): void => {
  if (!`${error}`.includes('has active endpoints')) throw error
}

/** Times a command of Serfnode and of its peer in turn. */
export const compareCommands = async (
  context: Pick<ScenarioContext, 'runs' | 'note'>,
  { name, measured, runs, peer = 'Compose', atMostMs, prepare, run }: Comparison,
): Promise<Figure[]> => {
  const samples: Record<Tool, number[]> = { serfnode: [], compose: [] }
  for (let count = 1; count <= context.runs(runs); count++) {
    context.note(`${name}, run ${count}`)
    for (const tool of ['serfnode', 'compose'] as const) {
      await prepare?.(tool)
      const start = performance.now()
      const result = await run(tool)
      samples[tool].push(typeof result === 'number' ? result : performance.now() - start)
    }
  }
  const plain = { what: peer, samples: samples.compose }
  const figure: Figure = { name, measured, unit: 'ms', samples: samples.serfnode, plain }
  if (!atMostMs) return [figure]
  return [
    { ...figure, target: { of: 'median', atMost: Math.round(atMostMs(median(plain.samples))) } },
  ]
}
