import { JOBS } from '../../setup/example.ts'
import type { Demo } from '../demo.ts'
import { plainNode } from '../plain-node.ts'
import { waitUntilUp } from '../wait-until-up.ts'
import { report } from './report.ts'

const CLUSTER = 'jobs'
const node = plainNode({ cluster: CLUSTER })
const WORKERS = ['jobs-worker1', 'jobs-worker2']
const UP_WITHIN_MS = 60_000

/** An API that accepts jobs, a queue, and two workers. */
export const jobs: Demo = {
  name: 'jobs',
  example: JOBS,
  mark: CLUSTER,
  nodes: [
    node('jobs-queue', 'serfnode-jobs-queue'),
    node('jobs-api', 'serfnode-jobs-api', { inside: 8080, host: 8080, step: 1 }),
    ...WORKERS.map((name) => node(name, 'serfnode-jobs-worker')),
  ],
  childLabels: [`io.serfnode.cluster=${CLUSTER}`],
  volumes: ['serfnode-example-jobs'],
  show: async (_docker, nodes, { step }, signal) => {
    const check = async ({ port }: { port: number }): Promise<void> => {
      const options = { signal: AbortSignal.timeout(5_000) }
      const response = await fetch(`http://127.0.0.1:${port}/workers`, options)
      const text = await response.text()
      if (JSON.parse(text).live !== WORKERS.length) throw new Error(text.trim())
    }
    const options = { withinMs: UP_WITHIN_MS, check, signal }
    await step('the workers are up', (note) => waitUntilUp(nodes, { ...options, note }))
    return await report(nodes, signal)
  },
}
