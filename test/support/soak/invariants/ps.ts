import { JOB } from '../app/compose-file.ts'
import type { RunningReplica } from '../evidence/engines.ts'
import type { Listing } from '../evidence/listing.ts'

const ENDED = ['succeeded', 'failed', 'interrupted']

/** `ps` shows as running exactly what the engines run. A job comes and goes too fast to compare. */
export const findDisagreements = (
  { host, view }: Listing,
  running: readonly RunningReplica[],
): string[] => {
  const hostName = (id?: string) => view.hosts.find((candidate) => candidate.id === id)?.name
  const listed = view.replicas
    .filter(({ service, status }) => service !== JOB && status?.state === 'running')
    .map((replica) => `${replica.service}.${replica.number} on ${hostName(replica.host)}`)
  const actual = running
    .filter(({ service }) => service !== JOB)
    .map((replica) => `${replica.service}.${replica.number} on ${replica.host}`)
  return [
    ...listed.flatMap((name) => (actual.includes(name) ? [] : `shows ${name}, which does not run`)),
    ...actual.flatMap((name) => (listed.includes(name) ? [] : `does not show that ${name} runs`)),
  ].map((text) => `ps on ${host} ${text}`)
}

/** What `ps` still shows as a problem, or as on its way. */
export const findUnsettled = ({ host, view }: Listing, hosts: readonly string[]): string[] => {
  const states = view.hosts.map(({ name, state }) => `${name} ${state.replace('drained', 'up')}`)
  const areHostsUp = `${states}` === `${hosts.map((name) => `${name} up`)}`
  const replicas = view.replicas.flatMap(
    ({ service, number, run, ready, moving, stuck, status }) => {
      const isSettled = run ? ENDED.includes(run.state) : ready && !moving && stuck === undefined
      const state = run?.state ?? stuck ?? (moving ? 'moving' : `${status?.state}, not ready`)
      return isSettled ? [] : `${service}.${number}: ${state}`
    },
  )
  return [...(areHostsUp ? [] : [states.join(', ')]), ...replicas].map(
    (text) => `ps on ${host} shows ${text}`,
  )
}
