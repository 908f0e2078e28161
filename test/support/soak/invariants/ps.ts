import { INGRESS_PROJECT } from '../../../../src/spec/ingress/system-project.ts'
import { diagnoseReplica } from '../../../../src/views/diagnosis/replica-diagnosis.ts'
import type { ReplicaView } from '../../../../src/views/placement-view.ts'
import { JOB } from '../app/compose-file.ts'
import type { RunningReplica } from '../evidence/engines.ts'
import type { Listing } from '../evidence/listing.ts'

/** `ps` shows as running exactly what the engines run. A job comes and goes too fast to compare. */
export const findDisagreements = (
  { host, view }: Listing,
  running: readonly RunningReplica[],
): string[] => {
  const listed = view.replicas.flatMap((replica) => {
    const shown = diagnoseReplica(replica, view.hosts)
    const runs = shown.state === 'running' || shown.status?.state === 'running'
    const name = `${replica.service}.${replica.number} on ${shown.host?.name}`
    return runs && replica.project !== INGRESS_PROJECT && replica.service !== JOB ? name : []
  })
  const actual = running
    .filter(({ service }) => service !== JOB)
    .map((replica) => `${replica.service}.${replica.number} on ${replica.host}`)
  return [
    ...listed.flatMap((name) => (actual.includes(name) ? [] : `shows ${name}, which does not run`)),
    ...actual.flatMap((name) => (listed.includes(name) ? [] : `does not show that ${name} runs`)),
  ].map((text) => `ps on ${host} ${text}`)
}

/** Undefined for a replica that is ready where it belongs, and for a job that has come to an end. */
const describeUnsettled = (replica: ReplicaView, view: Listing['view']): string | undefined => {
  const { run, ready, moving, stuck, pending, status } = replica
  const host = view.hosts.find(({ id }) => id === replica.host)
  if (run) {
    // Only another `up` helps a run that has no host, or whose host was removed.
    const isOpen = host !== undefined && ['pending', 'running', 'unknown'].includes(run.state)
    return isOpen ? run.state : undefined
  }
  if (moving) return 'moving'
  if (replica.members_needed && host?.state === 'drained' && !status) return undefined
  if (!ready) return stuck ?? `${status?.state}, not ready`
  const hasJobSucceeded = view.replicas.some((other) => other.run?.state === 'succeeded')
  if (pending && hasJobSucceeded) return 'about to be updated'
  // Data keeps a replica on a drained host.
  return host?.state === 'drained' ? undefined : stuck
}

/** `ps` shows the app's URL as served by every host. */
export const findUnconfirmedHosts = ({ host, view }: Listing, hosts: readonly string[]): string[] =>
  hosts
    .filter((name) => !view.ingress?.urls[0]?.hosts.includes(name))
    .map(
      (name) => `ps on ${host} shows no URL on ${name}: ${JSON.stringify(view.ingress?.proxies)}`,
    )

/** What `ps` still shows as a problem, or as on its way. */
export const findUnsettled = ({ host, view }: Listing, hosts: readonly string[]): string[] => {
  const states = view.hosts.map(({ name, state }) => `${name} ${state.replace('drained', 'up')}`)
  const areHostsUp = `${states}` === `${hosts.map((name) => `${name} up`)}`
  const replicas = view.replicas.flatMap((replica) => {
    const problem = describeUnsettled(replica, view)
    return problem === undefined ? [] : `${replica.service}.${replica.number}: ${problem}`
  })
  return [...(areHostsUp ? [] : [states.join(', ')]), ...replicas].map(
    (text) => `ps on ${host} shows ${text}`,
  )
}
