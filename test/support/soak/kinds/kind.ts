// A kind is one card of the soak test's deck: a fault, or something that a user does.
import type { HostView } from '../../../../src/views/placement-view.ts'
import type { LabHost } from '../../lab/host.ts'
import type { Lab } from '../../lab/lab.ts'
import type { Release } from '../app/compose-file.ts'
import type { DataEvent, Exit } from '../evidence/data-events.ts'
import { readListing } from '../evidence/listing.ts'
import type { Deployment, Expectation } from '../invariants/replicas.ts'
import type { Findings } from '../invariants/violation.ts'

/** A plan names a host by what it runs, because placement depends on ids that differ in each run. */
export type Target = 'database' | 'singleton' | 'bystander'

/** How an action overlaps with a fault. */
export type Overlap = { actionIsFirst: boolean; isOnTarget: boolean }

export type Scene = {
  lab: Lab
  target: LabHost
  /** Why the target was chosen. */
  role: Target
  /** The other members of the cluster. */
  others: readonly [LabHost, LabHost]
  /** A machine that is switched off, and no member. */
  spare: LabHost
  /** One of `choices`, decided by the seed. */
  pick<T>(choices: readonly T[]): T
  /** Runs the CLI, which must succeed, and returns its output. */
  serfnode(host: LabHost, ...argv: string[]): Promise<string>
  /** Runs the CLI, which may fail. */
  attempt(host: LabHost, ...argv: string[]): Promise<Exit>
  /** Waits until `find` finds nothing. */
  until(find: () => Promise<Findings>): Promise<void>
  /** Waits until the other hosts run all that the target can no longer run. */
  untilTakenOver(): Promise<void>
  /** Tells the ledger. What commands confirm or accept is recorded without this. */
  record(event: DataEvent): void
  /** Lets a fault last. */
  hold(ms: number): Promise<void>
}

export type Undo = () => Promise<unknown>

export type Fault = {
  type: 'fault'
  name: string
  /** Default: any. */
  targets?: readonly Target[]
  /** Default: an action may overlap in any way. */
  allows?(overlap: Overlap): boolean
  /** The names of actions that must not overlap with it. */
  excludes?: readonly string[]
  /** It is over as soon as it is injected. */
  isInstant?: boolean
  /** The target cannot stop its singleton, which is a documented limit. */
  freezesTarget?: boolean
  /** With such a kind in the plan, the database has a standby copy for the whole run. */
  needsStandby?: boolean
  inject(scene: Scene): Promise<Undo | undefined>
  /** How `ps` on another host must come to show the target, unless the step is brief. */
  isShown?(host: HostView): boolean
  /** Waits for the cluster's reaction. A brief step ends the fault without that. */
  outlast?(scene: Scene): Promise<void>
}

/** What the user knows when they type a command. */
export type Situation = Pick<Scene, 'pick'> & {
  /** The number of the step, which no earlier release or build has. */
  step: number
  /** The name of the host that a drain empties. */
  host: string
  current: Deployment
  /** What ran before the current release. */
  previous: Deployment | undefined
  /** The builds that may be the latest; the last of them is in the file. */
  builds: readonly number[]
}

export type Intent = {
  argv: readonly string[]
  /** The Compose file to write first. */
  file?: Release
  /** What differs once the command has succeeded. Absent if it must fail. */
  outcome?: Partial<Expectation>
  /** A command that ends the step, after the recovery. */
  afterwards?: readonly string[]
}

export type Action = { type: 'action'; name: string; intend(situation: Situation): Intent }

export type Kind = Fault | Action

/** For a fault that leaves its target unable to take a command. */
export const notOnTarget = ({ isOnTarget }: Overlap): boolean => !isOnTarget

/** By then the other hosts would have started the singleton of a host that they took for lost. */
export const PAST_FENCING_MS = 40_000

export const isAway = ({ state }: HostView): boolean => state === 'missing' || state === 'gone'
export const isGone = ({ state }: HostView): boolean => state === 'gone'
export const isDrained = ({ state }: HostView): boolean => state === 'drained'

/** Waits until `ps` on `observer` shows the target in that way. */
export const untilShown = (
  { target, others, until }: Scene,
  isShown: (host: HostView) => boolean,
  observer = others[0],
): Promise<void> =>
  until(async () => {
    const { hosts } = (await readListing(observer)).view
    const host = hosts.find(({ name }) => name === target.name)
    const problem = `${target.name} is ${host?.state ?? 'not listed'}`
    return { 'ps shows the state of a host': host && isShown(host) ? [] : [problem] }
  })
