// The rules of `up` for bind mounts. docs/reference/mounts-and-secrets.md has them in words.
import { uniq } from 'es-toolkit'
import type { NextStep } from '../../lib/steps.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import { locateMount } from '../../spec/compose/project-paths.ts'
import { type ConfigProblem, formatProblem } from '../../spec/yaml/config-error.ts'
import { refuseProblems, type UpVerdict, warnOfEach } from '../up/guards/verdict.ts'
import type { MountChange } from './compare-mounts.ts'
import { adviseOfSwap, describeChange, describeRefusal } from './describe-changes.ts'
import type { MountPlan, PathFacts } from './path-facts.ts'
import type { FolderStep } from './plan-data-folder.ts'

export type ObservedMounts = {
  /** What each replica is to mount. */
  plans: readonly MountPlan[]
  /** The data folders to set up. */
  steps: readonly FolderStep[]
  /** Absent if no path had to be looked at. */
  facts?: PathFacts
  /** The containers that would get other data than they have. */
  changes: readonly MountChange[]
  /** The changes that would swap a service's data for a new folder or an empty volume, unless the user allows that. */
  swaps: readonly MountChange[]
  /** Each names a path to send that a symbolic link leads out of the project. */
  linkWarnings: readonly string[]
}

type MountedUp = { project: LoadedProject; mounts: ObservedMounts }

export const judgeMounts = (up: MountedUp): UpVerdict[] => [
  ...refuseUnusablePaths(up),
  ...refuseSwappedFolders(up),
  ...warnOfEach(describeMountChanges(up)),
  ...warnOfEach(up.mounts.linkWarnings),
  ...warnOfEach(describePathWarnings(up.project, up.mounts.plans)),
]

const refuseUnusablePaths = ({ project, mounts }: MountedUp): UpVerdict[] =>
  refuseProblems(locateMessages(project, mounts.plans, 'problem'))

const refuseSwappedFolders = ({ project, mounts }: MountedUp): UpVerdict[] =>
  refuseProblems(locateChanges(project, mounts.swaps, describeRefusal, adviseOfSwap))

export const describeMountChanges = ({ project, mounts }: MountedUp): string[] =>
  locateChanges(project, mounts.changes, describeChange).map(formatProblem)

export const describePathWarnings = (project: LoadedProject, plans: readonly MountPlan[]) =>
  locateMessages(project, plans, 'warning').map(formatProblem)

/** The services with a container that holds a path which has been replaced. */
export const listOutdatedServices = ({ changes }: ObservedMounts): string[] =>
  changes.flatMap(({ service, held }) => (held ? service : []))

/** Each message once, at the first mount that it is about. */
const locateMessages = (
  project: LoadedProject,
  plans: readonly MountPlan[],
  kind: 'problem' | 'warning',
): ConfigProblem[] =>
  plans.flatMap(({ mount, [kind]: message, steps }, index) =>
    message && plans.findIndex((other) => other[kind] === message) === index
      ? { ...locateMount(project, mount), message, steps }
      : [],
  )

/** The replicas of a service have the same changes, of which one is kept. */
const locateChanges = (
  project: LoadedProject,
  changes: readonly MountChange[],
  describe: (change: MountChange) => string,
  advise?: (change: MountChange) => NextStep[],
): ConfigProblem[] =>
  uniq(changes.map(describe)).map((message) => {
    const change = changes.find((each) => describe(each) === message)!
    return { ...locateMount(project, change), message, steps: advise?.(change) }
  })
