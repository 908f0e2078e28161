import { PassThrough } from 'node:stream'
import type { ProjectsApi } from '../../../src/api/server/projects-api.ts'
import { observeCluster } from '../../../src/history/observe-cluster.ts'
import { createTimeline } from '../../../src/history/timeline.ts'
import { toPlacementView } from '../../../src/scheduler/placement-view.ts'
import { toServiceViews } from '../../../src/scheduler/service-view.ts'
import { placed, spec } from '../../runtime/replicas/fixtures.ts'
import { createSimulation } from '../../scheduler/simulation.ts'

const view = () => {
  const sim = createSimulation(2)
  sim.up('h1', { web: spec(), large: placed({ memory: 1e12 }) })
  sim.run(3_000)
  return sim.host('h1').view!
}

/** Two simulated hosts, whose engines echo. What is asked of them is noted in `done`. */
export const createFakeProjects = (
  done: string[],
  changes: ProjectsApi['changes'],
): ProjectsApi => ({
  list: () => toServiceViews(view(), new Map()),
  hosts: async () => toPlacementView(view(), 0),
  moments: () => {
    const moments = createTimeline()
    moments.record(observeCluster(view()), 0)
    return moments.list()
  },
  changes,
  rollback: async (project) => void done.push(`rollback ${project}`),
  up: async (project) => void done.push(`up ${project}`),
  scale: async (project) => void done.push(`scale ${project}`),
  down: async (project) => void done.push(`down ${project}`),
  order: async (host) => void done.push(`order ${host}`),
  rebalance: async () => void done.push('rebalance'),
  engine: async (host) =>
    host === 'h1' ? new PassThrough() : Promise.reject(new Error('no such host')),
})
