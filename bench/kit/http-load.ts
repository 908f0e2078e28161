import { join } from 'node:path'
import { docker } from '../../test/support/docker.ts'
import type { LoadResult } from '../http-load/main.ts'
import { bundleProgram } from './fake-serf.ts'
import { nodeFile, startNodes } from './nodes.ts'
import { runAsChild } from './run-as-child.ts'
import type { ScenarioContext } from './scenario.ts'

/** Seconds between catalog changes during the load. */
export const CHANGE_S = 0.5

/** A `rate` of 0 is unthrottled. */
type HttpLoad = { rate: number; seconds: number; watchers: number }

/** Runs the load in a container that shares the node's network, as a child does. */
const startLoad = async (
  context: ScenarioContext,
  load: HttpLoad & { program: string; node: string },
): Promise<LoadResult> => {
  const { program, node, rate, seconds, watchers } = load
  const args = ['load', ...[rate, seconds, watchers].map(String)]
  const result = await runAsChild<LoadResult>(context, {
    name: 'load',
    program,
    args,
    node,
    timeoutMs: 300_000,
  })
  if (result.bad > 0) throw new Error(`load: ${result.bad} requests were not answered with 200`)
  return result
}

/** Starts three nodes whose catalog keeps changing. Returns a function that loads the API of one. */
export const openHttpLoad = async (context: ScenarioContext) => {
  const [target, other] = await startNodes(context, ['one', 'two', 'three'], nodeFile('app'))
  const program = await bundleProgram('http-load/main.ts', join(context.cluster.folder, 'load'))
  // One shell loop: a `docker exec` per change would cost more than what is measured.
  const change = `i=0; while serf tags -set bench=$i; do i=$((i+1)); sleep ${CHANGE_S}; done`
  await docker('exec', '-d', other!.container, 'sh', '-c', change)
  return (load: HttpLoad) => startLoad(context, { ...load, program, node: target!.container })
}
