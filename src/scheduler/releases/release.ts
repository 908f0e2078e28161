// The records of a service's history. They are stored with these names.
import * as v from 'valibot'
import {
  dictionary,
  FiniteNumberSchema,
  IntegerSchema,
  StringListSchema,
} from '../../lib/json-schemas.ts'
import { isServiceKey } from '../../spec/service/schema.ts'
import { type ServiceSpec, ServiceSpecSchema } from '../../spec/service/service-spec.ts'

/** From 1970 to the year 5000, so that it has an ISO form. */
export const TimeSchema = v.pipe(v.number(), v.minValue(0), v.maxValue(1e14))

const ReleaseNumberSchema = v.pipe(IntegerSchema, v.minValue(1))

const GitStateSchema = v.object({ commit: v.string(), dirty: v.boolean() })

/** Of the folder in which `up` ran. `dirty`: it had uncommitted changes. */
export type GitState = v.InferOutput<typeof GitStateSchema>

export const ReleaseSchema = v.object({
  /** One above the highest that its host knew. Two sides of a partition may give the same. */
  number: ReleaseNumberSchema,
  version: v.string(),
  /** That of the service's record after the edit. */
  versionVector: dictionary(FiniteNumberSchema),
  /** Unix ms. Absent if the service was deployed before any host kept a history. */
  at: v.optional(TimeSchema),
  /** The name of the host that took the command. */
  host: v.optional(v.string()),
  user: v.optional(v.string()),
  /** A rollback has that of the release that it returned to. */
  git: v.optional(GitStateSchema),
  /** The number of the deploy that made it. Absent for a rollback, and from an older host. */
  deploy: v.optional(ReleaseNumberSchema),
  image: v.object({
    name: v.string(),
    id: v.string(),
    mark: v.string(),
    digest: v.optional(v.string()),
  }),
  /** The names of the settings that differ from the version it replaced, if that is known. */
  changes: v.optional(StringListSchema),
  /** For a user's rollback: the release that it returned to. */
  rollbackTo: v.optional(ReleaseNumberSchema),
  /** A `StoredOutcome`, or one of a newer host. Absent until the rollout has one. */
  outcome: v.optional(v.string()),
  reason: v.optional(v.string()),
  /** Unix ms. The service was removed while this was its newest release. */
  removedAt: v.optional(TimeSchema),
})

/** `release/PROJECT/SERVICE/ID`: an edit that gave a service another version. It has no secret. */
export type ReleaseRecord = v.InferOutput<typeof ReleaseSchema>

export type Release = ReleaseRecord & { id: string }

export type StoredOutcome = 'deployed' | 'failed' | 'rolled-back' | 'overruled'

export const DeploySchema = v.object({
  number: ReleaseNumberSchema,
  at: TimeSchema,
  host: v.string(),
  user: v.optional(v.string()),
  git: v.optional(GitStateSchema),
  /** `before` is the version that was stable until then. A service that was added has none. */
  released: v.array(
    v.object({
      service: v.string(),
      number: ReleaseNumberSchema,
      version: v.string(),
      before: v.optional(v.string()),
    }),
  ),
  removed: StringListSchema,
  /** What it changed without a release, by name. */
  settings: StringListSchema,
})

/** `deploy/PROJECT/ID`: an `up` that changed something. It has no secret. */
export type DeployRecord = v.InferOutput<typeof DeploySchema>

export const KeptSpecSchema = v.object({ spec: ServiceSpecSchema, home: v.string() })

/** `release-spec/PROJECT/SERVICE/VERSION`: what a rollback to a release of that version deploys. */
export type KeptSpec = { spec: ServiceSpec; home: string }

export type ServiceHistory = {
  /** The oldest first. */
  releases: readonly Release[]
  /** By version. */
  specs: ReadonlyMap<string, KeptSpec>
}

export const EMPTY_HISTORY: ServiceHistory = { releases: [], specs: new Map() }

export const hasOutcome = ({ outcome }: Release, expected: StoredOutcome): boolean =>
  outcome === expected

/** For a kept spec, `id` is its version. */
export const splitHistoryName = (name: string): { serviceKey: string; id: string } => {
  const slash = name.lastIndexOf('/')
  return { serviceKey: name.slice(0, slash), id: name.slice(slash + 1) }
}

export const isHistoryName = (name: string): boolean => {
  const { serviceKey, id } = splitHistoryName(name)
  return isServiceKey(serviceKey) && /^[\w.-]{1,128}$/.test(id)
}
