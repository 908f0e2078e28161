import type { LoadResult } from '../http-load/main.ts'
import { CHANGE_S, openHttpLoad } from '../kit/http-load.ts'
import type { Scenario } from '../kit/scenario.ts'
import type { Figure } from '../report/figure.ts'

const RATE = 200

/** Loads the HTTP API from a child while watchers are woken continually. */
export const http: Scenario = {
  name: 'http',
  title: 'a child calls the HTTP API',
  run: async (context) => {
    const { note } = context
    const load = await openHttpLoad(context)
    const seconds = context.amount(20, 3)
    const results = { 1: [] as LoadResult[], 100: [] as LoadResult[] }
    const unthrottledResults = { 1: [] as LoadResult[], 100: [] as LoadResult[] }
    for (let run = 0; run < context.runs(5); run++) {
      note(`run ${run + 1}`)
      for (const watchers of [1, 100] as const) {
        const throttled = { rate: RATE, seconds, watchers }
        results[watchers].push(await load(throttled))
        const unthrottled = { ...throttled, rate: 0, seconds: seconds / 2 }
        unthrottledResults[watchers].push(await load(unthrottled))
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
