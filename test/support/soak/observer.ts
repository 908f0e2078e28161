// Collects the evidence, and hands it to the invariants.

import { HOST_NODE } from '../../../src/runtime/labels.ts'
import { eventually } from '../eventually.ts'
import type { LabHost } from '../lab/host.ts'
import type { Lab } from '../lab/lab.ts'
import { run } from '../lab/shop.ts'
import { PROJECT } from './app/compose-file.ts'
import { WATCHER } from './app/install.ts'
import type { ContainerLogs } from './evidence/container-logs.ts'
import type { DataEvent } from './evidence/data-events.ts'
import { listRunning, readRows } from './evidence/engines.ts'
import { readHandledMarks, readLives } from './evidence/journal.ts'
import { readListing } from './evidence/listing.ts'
import type { Write } from './evidence/writes.ts'
import { findMiscountedJobs } from './invariants/jobs.ts'
import { findCostlyStops, findLateFounders, findMisplacedMembers } from './invariants/members.ts'
import { findDisagreements, findUnconfirmedHosts, findUnsettled } from './invariants/ps.ts'
import {
  type Deployment,
  type Expectation,
  findMisplacedReplicas,
  findMissingTakeovers,
  findStrangers,
  findWrongVersions,
  listDeployments,
} from './invariants/replicas.ts'
import { findLostRequests, findUnservedHosts, type Period } from './invariants/requests.ts'
import { findDoubledRows, findLostRows } from './invariants/rows.ts'
import { type Freeze, findDoubledSingletons } from './invariants/singleton.ts'
import { assertHolds, findRepeated } from './invariants/violation.ts'

const RECOVERS = 'everything recovers without a hand'
const PS_AGREES = 'ps agrees with the engines'
/** An older request does not show that a host serves now. */
const RECENT_MS = 10_000

/** What has happened in a run, beside what the containers log. */
export type History = {
  writes: Write[]
  calm: Period[]
  freezes: Freeze[]
  dataEvents: DataEvent[]
  succeededReleases: number[]
}

export type Observed = {
  lab: Lab
  /** The members of the cluster. */
  hosts: readonly [LabHost, LabHost, LabHost]
  logs: ContainerLogs
  history: History
  signal: AbortSignal
}

/** Like `eventually`, but ends at an abort, and throws the probe's own error. */
export const waitFor = async <T>(probe: () => Promise<T>, signal: AbortSignal): Promise<T> => {
  const result = await eventually(async () => (signal.aborted ? undefined : probe()), {
    every: 500,
  }).catch(({ cause }) => Promise.reject(cause))
  signal.throwIfAborted()
  return result as T
}

/** `survivors` run all that has no data, and their `ps` knows it. */
export const checkTakeover = async (
  survivors: readonly LabHost[],
  expected: Expectation,
): Promise<void> => {
  const running = await listRunning(survivors)
  assertHolds({ 'services fail over': findMissingTakeovers(running, expected) })
  for (const host of survivors) {
    assertHolds({ [PS_AGREES]: findDisagreements(await readListing(host), running) })
  }
}

/** All is as the user wants it, and has served since `since`. The cheap checks come first. */
const checkRecovery = async (
  { hosts, logs, history }: Observed,
  expected: Expectation,
  since: number,
): Promise<Deployment> => {
  const names = hosts.map(({ name }) => name)
  const running = await listRunning(hosts)
  assertHolds({
    [RECOVERS]: [...findMisplacedReplicas(running, expected), ...findMisplacedMembers(running)],
  })
  const deployments = listDeployments(running, readLives(await logs.read(`${PROJECT}-web`)))
  const findUnserved = (isHttps: boolean) =>
    findUnservedHosts(
      history.writes.filter((write) => write.isHttps === isHttps),
      names,
      since,
    )
  assertHolds({
    'what runs is what the user deployed': findWrongVersions(deployments, expected),
    [RECOVERS]: [...findUnserved(false), ...findUnserved(true).map((text) => `HTTPS ${text}`)],
  })
  for (const listing of await Promise.all(hosts.map(readListing))) {
    assertHolds({
      [RECOVERS]: [...findUnsettled(listing, names), ...findUnconfirmedHosts(listing, names)],
      [PS_AGREES]: findDisagreements(listing, running),
    })
  }
  const hasChanged = JSON.stringify(await listRunning(hosts)) !== JSON.stringify(running)
  assertHolds({ [RECOVERS]: hasChanged ? ['the containers keep changing'] : [] })
  return deployments[0] as Deployment
}

/** `recoveredAt` is when the check began that found all well. */
export const untilRecovered = (
  observed: Observed,
  expected: Expectation,
  since: number,
): Promise<{ found: Deployment; recoveredAt: number }> =>
  waitFor(async () => {
    const recoveredAt = Date.now()
    const found = await checkRecovery(observed, expected, Math.max(since, recoveredAt - RECENT_MS))
    return { found, recoveredAt }
  }, observed.signal)

/** The node image's handler answers a query from another host. */
export const checkHandler = async ({ hosts }: Observed): Promise<void> => {
  const query = ['query', 'echo', 'you', '--role', WATCHER, '--node', HOST_NODE]
  const answer = await run(hosts[1], ...query).catch(({ message }) => message)
  assertHolds({ [RECOVERS]: answer.includes('echo of you') ? [] : [`the handler: ${answer}`] })
}

/** What must never have happened, at any time of the run. */
export const checkHistory = async ({ hosts, logs, history }: Observed): Promise<void> => {
  const lives = readLives(await logs.read(`${PROJECT}-`))
  const marks = readHandledMarks(await logs.read(WATCHER))
  assertHolds({
    'the singleton never runs twice': findDoubledSingletons(lives, history.freezes),
    'two generations of a volume never both serve': findDoubledSingletons(lives, [], 'db'),
    'no planned stop takes a member that is needed': findCostlyStops(lives),
    'a service with members is founded once': findLateFounders(lives),
    'a clone runs nothing': findStrangers(
      lives,
      hosts.map(({ name }) => name),
    ),
    'each job runs once': findMiscountedJobs(lives, history.succeededReleases),
    'an event is handled at most once': findRepeated(marks).map((mark) => `that of step ${mark}`),
    'only a fault costs requests': findLostRequests(history.writes, history.calm),
  })
}

/** Needs the database to be up. */
export const checkRows = async ({ lab, hosts, history, signal }: Observed): Promise<void> => {
  const answered = [...history.writes]
  const db = (await listRunning(hosts)).find(({ service }) => service === 'db')
  // The engine runs nothing in a container that is paused for a copy.
  const rows = db ? await waitFor(() => readRows(lab.host(db.host), db.container), signal) : []
  assertHolds({
    'every acknowledged row is served': findLostRows(answered, rows, history.dataEvents),
    'no request is repeated': findDoubledRows(rows),
  })
}
