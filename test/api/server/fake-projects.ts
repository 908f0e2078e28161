import { PassThrough, Readable } from 'node:stream'
import type { ProjectsApi } from '../../../src/api/server/projects-api.ts'
import { observeCluster } from '../../../src/history/observe-cluster.ts'
import { createTimeline } from '../../../src/history/timeline.ts'
import { previewUp } from '../../../src/host/preview-up.ts'
import { listVolumeSets } from '../../../src/policies/custody/archives/volume-sets.ts'
import { toImageIdentity } from '../../../src/spec/service/image-identity.ts'
import { toPlacementView } from '../../../src/views/placement-view.ts'
import { toJobHistories } from '../../../src/views/policy-views.ts'
import { toReleaseViews } from '../../../src/views/release-view.ts'
import { toServiceViews } from '../../../src/views/service-view.ts'
import { diagnoseView } from '../../policies/simulated-policies.ts'
import { previousLog } from '../../runtime/logs/previous-log.ts'
import { placed, spec } from '../../runtime/replicas/fixtures.ts'
import { createSimulation } from '../../scheduler/simulation.ts'

/** The only digest with a login, and the only image. */
export const LENT_DIGEST = 'web@sha256:1'
export const IMAGE_ID = 'a'.repeat(64)

const simulatedView = () => {
  const sim = createSimulation(2)
  sim.up('h1', { web: spec(), large: placed({ memory: 1e12 }) })
  sim.run(3_000)
  return sim.host('h1').view!
}

const simulatedProblems = () => diagnoseView(simulatedView())

/** Two simulated hosts, whose engine connections echo. Every action is recorded in `actions`. */
export const createFakeProjects = (
  actions: string[],
  changes: ProjectsApi['changes'],
): ProjectsApi => ({
  list: () => toServiceViews(simulatedView(), new Map()),
  hosts: async () => ({ ...toPlacementView(simulatedView(), 0), problems: simulatedProblems() }),
  timeline: () => {
    const moments = createTimeline()
    moments.record(observeCluster(simulatedView()), 0)
    return moments.list()
  },
  changes,
  settings: async () => ({
    settings: { consul: 'on' },
    hosts: [{ name: 'h1', state: 'applied', problems: [] }],
  }),
  updateSettings: async (changes) => void actions.push(`settings ${Object.keys(changes)}`),
  rollback: async (project) => void actions.push(`rollback ${project}`),
  refreshFiles: async () => ({
    version: spec().version,
    files: [{ path: '/run/secrets/key', uid: 0, gid: 0, mode: 0o444, is_changed: true }],
  }),
  up: async (project) => {
    actions.push(`up ${project}`)
    return [{ service: 'web', number: 1, version: spec().version }]
  },
  preview: async (project) => {
    const services = { web: spec({ version: 'bbbbbbbb' }), large: placed({ memory: 1e12 }) }
    const [table, view] = [{ now: () => 0, index: () => '', get: () => undefined }, simulatedView()]
    return previewUp(
      { table, view, services: toServiceViews(view, new Map()) },
      project,
      { services },
      {},
    )
  },
  revert: async (project) => void actions.push(`revert ${project}`),
  deploys: async () => [],
  releases: async (filter) => toReleaseViews(simulatedView().state, [], filter),
  reserve: async () => ({ id: 'shop/one-off.1/2', networks: [] }),
  place: async () => ({ id: 'h1', name: 'h1', is_local: true }),
  scale: async (project) => void actions.push(`scale ${project}`),
  down: async (project) => void actions.push(`down ${project}`),
  controlReplicas: async (project, { action }) => void actions.push(`${action} ${project}`),
  updateHost: async (host) => void actions.push(`order ${host}`),
  forgetVolumes: async () => void actions.push('forget volumes'),
  problems: simulatedProblems,
  jobs: async () => toJobHistories(simulatedView()),
  runJob: async (serviceKey) => actions.push(`run ${serviceKey}`),
  alerts: async () => ({
    alerts: simulatedProblems().map((problem) => ({ ...problem, state: 'open' })),
    receivers: [{ name: 'ntfy at example.com', projects: ['shop'] }],
  }),
  ingressKeys: async () => ({ cluster: '0123456789abcdef' }),
  testAlerts: async () => {
    actions.push('test alerts')
    return []
  },
  custody: {
    move: async () => String(actions.push('move')),
    cancel: async () => void actions.push('cancel'),
    promote: async () => String(actions.push('promote')),
    copy: async () => String(actions.push('copy')),
    snapshot: async () => String(actions.push('snapshot')),
    import: async () => String(actions.push('import')),
    listSets: async () => listVolumeSets(simulatedView()),
    snapshotSet: async () => String(actions.push('snapshot set')),
    importSet: async () => {
      actions.push('import set')
      return { missing: [], earlier: [] }
    },
    convert: async ({ dry_run: _, ...request }) => {
      actions.push('convert')
      return { ...request, host: 'h1', mounts: [], phase: 'copying', switched: [] }
    },
    cancelConversion: async () => void actions.push('cancel conversion'),
    lease: async () => void actions.push('lease'),
    accept: async () => void actions.push('accept'),
  },
  load: async () => ({}),
  health: () => undefined,
  risks: async () => ({
    hosts: 2,
    risks: [{ host: 'h1', services: ['shop/db'], code: 'device', sources: ['shop/db'] }],
    reported: '',
  }),
  markRisksReported: async (digest) => void actions.push(`reported ${digest}`),
  rebalance: async () => void actions.push('rebalance'),
  previousLogs: async () => ({
    async *read() {
      yield previousLog()
    },
    delete: async () => {},
  }),
  images: async () => ({
    resolve: async () => ({
      architectures: ['amd64'],
      images: [
        { ...toImageIdentity(spec()), is_single_arch: true, host: 'h1', is_overridden: false },
      ],
    }),
    noteObtained: async () => void actions.push('note images'),
    fetch: async () => void actions.push('fetch image'),
    lendLogins: () => void actions.push('lend logins'),
    findLentLogin: (digest) =>
      digest === LENT_DIGEST ? { username: 'ann', password: 'secret' } : undefined,
    saveImage: async (id) => (id === IMAGE_ID ? Readable.from([Buffer.from('{}')]) : undefined),
  }),
  engine: async (host, mayForward) =>
    host === 'h1' || (host === 'h2' && mayForward)
      ? new PassThrough()
      : Promise.reject(new Error('no such host')),
})
