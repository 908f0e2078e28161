import { join } from 'node:path'
import { docker, TEST_LABEL, tryDocker } from '../../test/support/docker.ts'
import { IMAGE } from '../../test/support/images.ts'
import type { LoadResult } from '../http-load/main.ts'
import { bundleProgram } from '../kit/fake-serf.ts'
import { startNodes } from '../kit/nodes.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import type { Figure } from '../report/figure.ts'

const RATE = 200
/** Seconds between catalog changes during the load. */
const CHANGE_S = 0.5

type HttpLoad = { program: string; node: string; rate: number; seconds: number; watchers: number }

/** Runs the load in a container that shares the node's network, as a child does. */
const startLoad = async ({ cluster }: ScenarioContext, load: HttpLoad): Promise<LoadResult> => {
  const { program, node, rate, seconds, watchers } = load
  const { code, stdout, stderr } = await tryDocker(
    [
      'run',
      '--rm',
      '--network',
      `container:${node}`,
      '--label',
      'io.serfnode.helper=bench',
      '--label',
      `${TEST_LABEL}=${cluster.cluster}`,
      '-v',
      `${program}:/load:ro`,
      '--entrypoint',
      '/usr/local/bin/node',
      IMAGE,
      '/load',
      'load',
      ...[rate, seconds, watchers].map(String),
    ],
    300_000,
  )
  if (code !== 0) throw new Error(`load: exit ${code}: ${stderr}`)
  const result: LoadResult = JSON.parse(stdout)
  if (result.bad > 0) throw new Error(`load: ${result.bad} requests were not answered with 200`)
  return result
}

/** Loads the HTTP API from a child while watchers are woken continually. */
export const http: Scenario = {
  name: 'http',
  title: 'a child calls the HTTP API',
  run: async (context) => {
    const { cluster, note } = context
    const [target, other] = await startNodes(context, ['one', 'two', 'three'])
    const program = await bundleProgram('http-load/main.ts', join(cluster.folder, 'load'))
    const seconds = context.amount(20, 3)
    const node = target!.container
    // One shell loop: a `docker exec` per change would cost more than what is measured.
    const change = `i=0; while serf tags -set bench=$i; do i=$((i+1)); sleep ${CHANGE_S}; done`
    await docker('exec', '-d', other!.container, 'sh', '-c', change)
    const results = { 1: [] as LoadResult[], 100: [] as LoadResult[] }
    const unthrottledResults = { 1: [] as LoadResult[], 100: [] as LoadResult[] }
    for (let run = 0; run < context.runs(5); run++) {
      note(`run ${run + 1}`)
      for (const watchers of [1, 100] as const) {
        const throttled = { program, node, rate: RATE, seconds, watchers }
        results[watchers].push(await startLoad(context, throttled))
        const unthrottled = { ...throttled, rate: 0, seconds: seconds / 2 }
        unthrottledResults[watchers].push(await startLoad(context, unthrottled))
      }
    }
    const formatWatchers = (watchers: 1 | 100) =>
      watchers === 1 ? 'one watcher' : `${watchers} watchers`
    const p99 = (watchers: 1 | 100): Figure => ({
      name: `${RATE} requests a second, ${formatWatchers(watchers)}: p99`,
      measured: `the p99 latency of GET /v1/members from a child, each from the time at which the request was due until its last byte; one sample a run of ${seconds} s. Half of the watchers wait for the next list of members, half follow the stream; a tag of another node changed every ${CHANGE_S} s`,
      unit: 'ms',
      samples: results[watchers].map((result) => result.p99),
      target: { of: 'median', atMost: 20 },
    })
    const perSecond = (watchers: 1 | 100): Figure => ({
      name: `requests a second, ${formatWatchers(watchers)}`,
      measured:
        'responses to GET /v1/members, unthrottled with eight concurrent requests, with the same watchers; one sample a run',
      unit: '',
      samples: unthrottledResults[watchers].map((result) => result.perSecond),
    })
    return [p99(1), p99(100), perSecond(1), perSecond(100)]
  },
}
