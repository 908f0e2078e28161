// Finds out which of this host's replicas pass the check of `x-serfnode.primary`.
import { get } from 'node:http'
import { createKeyedJobs } from '../../lib/keyed-jobs.ts'
import { replicaKey } from '../../lib/replica-key.ts'
import { monotonicNow, pause } from '../../lib/time.ts'
import type { PrimaryCheck } from '../../spec/service/members.ts'
import { type ObservedContainer, runKey } from '../observed-container.ts'
import type { DesiredReplicas } from './pass-types.ts'
import { probeAddresses } from './readiness.ts'
import type { SuperviseReplicasOptions } from './supervise-options.ts'

const INTERVAL_MS = 500
const TIMEOUT_MS = 2_000
/** Losing the role resets all connections, so one slow answer or a restart of the router must not do that. */
const SILENCE_LIMIT_MS = 5_000

type Probe = { check: PrimaryCheck; address: string | undefined; passes: boolean }

type ProbeOptions = Pick<
  SuperviseReplicasOptions,
  'gateway' | 'routing' | 'savedReports' | 'signal'
>

/** The HTTP status, or undefined without an answer. */
const request = async (
  { address, check }: Probe,
  stop: AbortSignal,
): Promise<number | undefined> => {
  if (address === undefined) return undefined
  return new Promise((resolve) => {
    const options = { ...check, host: address, agent: false, signal: stop }
    const sent = get(options, (response) => {
      resolve(response.statusCode)
      // A server may log a connection that is closed before it has written everything.
      response.on('error', () => {}).resume()
    })
    const deadline = setTimeout(() => sent.destroy(), TIMEOUT_MS)
    sent.on('error', () => {})
    sent.on('close', () => {
      clearTimeout(deadline)
      resolve(undefined)
    })
  })
}

export const createPrimaryProbes = (
  { gateway, routing, savedReports, signal }: ProbeOptions,
  onChange: () => void,
) => {
  /** By `runKey`. */
  let probes = new Map<string, Probe>()
  const jobs = createKeyedJobs<Probe>(async (probe, stop) => {
    for (let answeredAt = monotonicNow(); !stop.aborted; await pause(INTERVAL_MS, stop)) {
      const status = await request(probe, stop)
      // Until the router leads to the container, nothing is known of it.
      if (status !== undefined || probe.address === undefined) answeredAt = monotonicNow()
      const isPatient = status === undefined && monotonicNow() - answeredAt < SILENCE_LIMIT_MS
      const passes = status !== undefined && status >= 200 && status < 300
      if (isPatient || passes === probe.passes) continue
      probe.passes = passes
      onChange()
    }
  }, signal)

  return {
    passes: (container: ObservedContainer | undefined): boolean =>
      container !== undefined && probes.get(runKey(container))?.passes === true,
    /** Probes the containers that need it, and ends all other probes. */
    sync: ({ containers, replicas, inspects }: DesiredReplicas): void => {
      const next = new Map<string, Probe>()
      for (const container of containers) {
        const replica = replicas.get(container.taskId)
        const check = replica?.spec.primary
        if (!check || container.status !== 'running') continue
        // A new node keeps the last verdict on this run of the container until it has its own.
        const saved = savedReports?.get(replicaKey(replica))
        const since = new Date(container.startedAt).toISOString()
        const passes = saved?.isPrimary === true && saved.status.since === since
        const [address] = probeAddresses(inspects.get(container.id), gateway, routing) ?? []
        const probe = probes.get(runKey(container)) ?? { passes }
        next.set(runKey(container), Object.assign(probe, { check, address }))
      }
      probes = next
      jobs.sync(next)
    },
  }
}
