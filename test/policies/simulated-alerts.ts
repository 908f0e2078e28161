// The real alerter on simulated hosts, with a receiver that can be slow or out of reach.
import { setAlertSettings } from '../../src/policies/alerts/alert-settings.ts'
import { type AlertDelivery, createAlerter } from '../../src/policies/alerts/alerter.ts'
import type { AlertSettings } from '../../src/spec/service/policies.ts'
import type { ServiceSpec } from '../../src/spec/service/service-spec.ts'
import type { ClusterProblem } from '../../src/views/diagnosis/problem.ts'
import { spec } from '../runtime/replicas/fixtures.ts'
import { diagnoseView, simulateWith } from './simulated-policies.ts'

export const SETTINGS: AlertSettings = {
  destinations: [{ format: 'webhook', url: 'https://hooks.example.com/SECRET' }],
  heartbeats: [],
  heartbeat_interval: 60_000,
  resolve_after: 20_000,
}

type Attempt = AlertDelivery & { sender: string; at: number; error: string | undefined }

export const simulateAlerts = (
  services: Record<string, ServiceSpec> = { web: spec({ replicas: 2 }) },
  { hosts = 3, seed = 1, extraProblems = [] as ClusterProblem[] } = {},
) => {
  const attempts: Attempt[] = []
  const receiver = { answersInMs: 200, refuses: [] as string[] }
  const sim = simulateWith(
    ({ id, table }, { time }) => {
      const advance = createAlerter(table)
      const inFlight = new Set<Attempt>()
      const endOf = ({ at }: Attempt): number => at + receiver.answersInMs
      return (view) => {
        const { now } = time
        for (const attempt of inFlight)
          if (endOf(attempt) <= now && inFlight.delete(attempt)) attempt.finish(attempt.error, now)
        const { deliveries, wakeAt } = advance(
          view,
          () => [...diagnoseView(view, table.now()), ...extraProblems],
          now,
        )
        for (const delivery of deliveries) {
          const error = receiver.refuses.includes(id) ? 'it answered 503' : undefined
          attempts.push({ ...delivery, sender: id, at: now, error })
          inFlight.add(attempts.at(-1)!)
        }
        return Math.min(wakeAt, ...[...inFlight].map(endOf)) - now
      }
    },
    { hosts, seed },
  )
  const configure = (changes: Partial<AlertSettings> = {}, project = 'shop'): void =>
    sim.on('h1', (table) => setAlertSettings(table, project, { ...SETTINGS, ...changes }))
  sim.up('h1', services)
  configure()
  sim.run(8_000)
  return {
    ...sim,
    attempts,
    receiver,
    configure,
    /** Such as `warning: h1 is lost`, and `resolved: h1 is lost`. */
    received: (url = SETTINGS.destinations[0]!.url): string[] =>
      attempts.flatMap(({ message, error, receiver }) => {
        if (!message || error || receiver.url !== url) return []
        const { status, problem } = message
        return `${status === 'firing' ? problem.severity : status}: ${problem.title}`
      }),
    setDiskFull: (id: string, isFull: boolean): void => {
      sim.host(id).engine.diskWarnings = isFull ? ['97% full'] : []
    },
  }
}
