import { CommandError } from '../../lib/command-error.ts'
import { MAX_REPLICAS } from '../../spec/service/service-spec.ts'
import type { ProjectImageOptions } from '../images/project-images.ts'
import type { ProjectOptions } from '../project/find-project.ts'

export type UpOptions = ProjectOptions &
  ProjectImageOptions & {
    services: string[]
    /** The service of `run`, which is checked with its dependencies but not deployed. */
    oneOff?: string
    /** False: a job that is deployed does not run again, unless it is named. */
    rerunsJobs?: boolean
    /** These three are on unless they are false. */
    deps?: boolean
    recreate?: boolean
    start?: boolean
    /** As Compose does, in place of a rolling update. */
    replacesAtOnce?: boolean
    forceRecreate?: boolean
    alwaysRecreateDeps?: boolean
    renewAnonVolumes?: boolean
    /** Each is `SERVICE=NUMBER`. */
    scale?: string[]
    /** In seconds. */
    timeout?: number
    waitTimeout?: number
    dryRun?: boolean
    /** The variables that may have lost their values. An item may list several, with commas. */
    allowEmpty?: string[]
    /** Agrees that a service gets a new folder in place of one with its data. */
    allowNewFolders?: boolean
    /** Agrees that a service gets an empty volume in place of its data. */
    allowNewVolumes?: boolean
    /** Updates or removes members even if their service needs them. */
    allowOutage?: boolean
    removeOrphans?: boolean
    /** Whether to offer the removal of orphans on a terminal. */
    asksAboutOrphans?: boolean
    /** Replaces the containers of Docker Compose, if it has the project. */
    takeOver?: boolean
    /** Whether to offer that on a terminal. */
    offersTakeOver?: boolean
  }

export const parseScale = (text: string): [service: string, count: number] => {
  const [, service, count] = /^([^=]+)=(\d+)$/.exec(text) ?? []
  if (service !== undefined && Number(count) <= MAX_REPLICAS) return [service, Number(count)]
  throw new CommandError(
    'usage',
    `${text}: expected SERVICE=NUMBER, such as web=3, with at most ${MAX_REPLICAS}`,
  )
}

type Flags = Readonly<Record<string, unknown>>

/** The error if a flag of `first` and one of `second` are both set. */
export const findBadCombination = (first: Flags, second: Flags): CommandError | undefined => {
  const [one, other] = [first, second].map((flags) =>
    Object.keys(flags).find((flag) => flags[flag]),
  )
  if (!one || !other) return undefined
  return new CommandError('usage', `${one} cannot be combined with ${other}`)
}

export const refuseCombination = (first: Flags, second: Flags): void => {
  const error = findBadCombination(first, second)
  if (error) throw error
}
