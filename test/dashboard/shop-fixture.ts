import type { TaskStatus } from '../../src/spec/task/status.ts'
import type { CopyView, StandbyView } from '../../src/views/custody-view.ts'
import type { HostView, ReplicaView } from '../../src/views/placement-view.ts'
import type { AutoscalerView, JobView } from '../../src/views/policy-views.ts'
import type { ServiceView } from '../../src/views/service-view.ts'
import { child, member, SINCE } from './fake-cluster.ts'

const SCHEDULE = '0 3 * * * UTC'

const host = (name: string): HostView => ({
  id: name,
  name,
  member: `${name}.1`,
  state: 'up',
  labels: {},
  replicas: 1,
  fetching: [],
  warnings: [],
})

const service = (name: string, rest: Partial<ServiceView> = {}): ServiceView => ({
  project: 'shop',
  name,
  image: name,
  version: 'aaaaaaaa',
  state: 'ready',
  wanted: 1,
  ready: 1,
  open_at: [],
  needs: [],
  replicas: [],
  ...rest,
})

export const replica = (
  name: string,
  number: number,
  hostId: string,
  restarts = 0,
): ReplicaView => ({
  project: 'shop',
  service: name,
  number,
  host: hostId,
  ready: true,
  moving: false,
  unfit: {},
  status: child(`${name}-${number}`, { restarts }) as TaskStatus,
})

const standbyOf = (name: string): StandbyView => ({
  id: name,
  volumes: [`shop_${name}`],
  services: [`shop/${name}`],
  from: 'h3',
  to: 'h2',
  since: SINCE,
  max_age_ms: 60_000,
  failover: false,
  copy: { taken: '2020-01-15T08:00:00Z', sent_bytes: 1, pause_ms: 1 },
})

/** A healthy shop on three hosts, whose parts a test may change. */
export const createShop = () => {
  const [h1, h2, h3] = [host('h1'), host('h2'), host('h3')]
  const members = [h1, h2, h3].map(({ id }, index) =>
    member(id, { addr: `10.0.0.${index + 1}`, tags: { timestamp: '1', work: id } }),
  )
  const [db, dbReplica] = [service('db'), replica('db', 1, 'h3')]
  const backup = service('backup', { schedule: SCHEDULE })
  const job: JobView = {
    project: 'shop',
    service: 'backup',
    schedule: SCHEDULE,
    next_run: '2099-01-01T03:00:00Z',
  }
  const autoscaler: AutoscalerView = {
    project: 'shop',
    service: 'web',
    min: 1,
    max: 4,
    metric: 'cpu',
    target: 60,
    replicas: 2,
    at_max: false,
    hold: 'figures are missing',
    steps: [{ time: SINCE, from: 1, to: 2, reason: 'CPU was at 95 %' }],
  }
  const replicas = [replica('web', 1, 'h1', 2), replica('web', 2, 'h2', 1), dbReplica]
  const services = [service('web', { needs: ['db'] }), db, backup]
  const standbys: StandbyView[] = []
  const copies: CopyView[] = []
  return {
    h3,
    db,
    dbReplica,
    backup,
    job,
    members,
    services,
    hosts: {
      self: 'h1',
      hosts: [h1, h2, h3],
      replicas,
      notices: [],
      jobs: [job],
      autoscalers: [autoscaler],
      custody: { moves: [], handovers: [], standbys, copies },
    },
    /** They are in the state of `db`, and all of them get a standby copy on h2. */
    addDatabases: (...names: string[]): void => {
      services.push(...names.map((name) => service(name)))
      replicas.push(...names.map((name) => ({ ...dbReplica, service: name })))
      standbys.push(...['db', ...names].map(standbyOf))
      for (const { id, volumes, services, from, to = '', copy } of standbys)
        copies.push({ id, volumes, services, from, to, state: 'standby', taken: copy?.taken })
    },
    loseH3: (): void => {
      Object.assign(h3, { state: 'gone' })
      Object.assign(members[2]!, { status: 'failed' })
      Object.assign(dbReplica, {
        ready: false,
        status: undefined,
        stuck: 'waits for h3, which has its data',
      })
    },
  }
}
