import type { TaskStatus } from '../../../src/spec/task/status.ts'
import type { HostView, PlacementView, ReplicaView } from '../../../src/views/placement-view.ts'

export const CLOCK = Date.parse('2027-01-15T08:00:00Z')

const ago = (seconds: number): string => new Date(CLOCK - seconds * 1000).toISOString()

const host = (name: string, rest: Partial<HostView> = {}): HostView => ({
  id: name,
  name,
  member: `${name}.1`,
  state: 'up',
  labels: {},
  replicas: 0,
  fetching: [],
  warnings: [],
  ...rest,
})

const status = (rest: Partial<TaskStatus> = {}): TaskStatus => ({
  name: 'app',
  container: 'app',
  image: 'app',
  state: 'running',
  since: ago(600),
  restarts: 0,
  warnings: [],
  ...rest,
})

const replica = (service: string, rest: Partial<ReplicaView>): ReplicaView => ({
  project: 'shop',
  service,
  number: 1,
  host: 'h1',
  ready: true,
  moving: false,
  unfit: {},
  why: 'it had the fewest replicas',
  ...rest,
})

const released = (image: string, release: number) => ({ image, version: 'a'.repeat(8), release })

const WAITING = status({ state: 'waiting', since: ago(5), waiting_for: ['migrate to succeed'] })

/** One replica for each way in which a status alone would mislead. */
export const PLACEMENT: PlacementView = {
  self: 'h1',
  hosts: [host('h1'), host('h2', { state: 'gone' }), host('h3', { state: 'gone', left: true })],
  notices: [],
  replicas: [
    replica('web', {
      ...released('registry.example.com/shop/web:1.4', 4),
      pending: released('registry.example.com/shop/web:1.5', 5),
      status: WAITING,
      predecessor: { host: 'h1', status: status() },
      ports: ['8080->80', '8443->443'],
    }),
    replica('cache', {
      ...released('redis:7', 1),
      pending: released('redis:7', 2),
      status: status({ waiting_for: ['migrate to succeed'] }),
    }),
    replica('worker', {
      ...released('shop-worker', 2),
      status: status({
        since: ago(4),
        restarts: 17,
        crash_loop: { crashes: 17, last_exit_at: ago(4) },
        last_reason: 'exited with code 3',
        last_lines: ['queue is gone'],
      }),
    }),
    replica('search', {
      ...released('shop-search', 1),
      ready: false,
      status: status({ since: ago(2) }),
    }),
    replica('cron', {
      ...released('shop-cron', 1),
      status: status({ unconfirmed: true, warnings: ['may have ended'] }),
    }),
    replica('mail', {
      ...released('shop-mail', 1),
      host: 'h2',
      ready: false,
      status: status({ state: 'backoff', restarts: 2 }),
    }),
  ],
}
