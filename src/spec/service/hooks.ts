// The lifecycle hooks of a service, as hosts share them. The field names are fixed.
import * as v from 'valibot'
import { readonlyArray, StringListSchema } from '../../lib/json-schemas.ts'
import { ImageIdentitySchema } from './image-identity.ts'

const hookEntries = {
  user: v.optional(v.string()),
  privileged: v.optional(v.boolean()),
  working_dir: v.optional(v.string()),
  /** As `NAME=value`, in addition to those of the service. */
  environment: v.optional(StringListSchema),
}

export const ExecHookSchema = v.object({ ...hookEntries, command: StringListSchema })

/** A command that runs inside a replica: an entry of `post_start` or `pre_stop`. */
export type ExecHook = v.InferOutput<typeof ExecHookSchema>

const InitHookSchema = v.object({
  ...hookEntries,
  /** Absent: the image's command. */
  command: v.optional(StringListSchema),
  /** Absent: the service's image. */
  image: v.optional(ImageIdentitySchema),
  /** Otherwise the hook is shared: it runs once, before the first replica starts. */
  per_replica: v.optional(v.boolean()),
})

/** A container that runs to completion before a replica starts: an entry of `pre_start`. */
export type InitHook = v.InferOutput<typeof InitHookSchema>

export const ServiceHooksSchema = v.object({
  pre_start: v.optional(readonlyArray(InitHookSchema)),
  post_start: v.optional(readonlyArray(ExecHookSchema)),
  pre_stop: v.optional(readonlyArray(ExecHookSchema)),
})

export type ServiceHooks = v.InferOutput<typeof ServiceHooksSchema>

export type HookKind = keyof ServiceHooks

export const hasSharedInitHooks = (hooks: ServiceHooks | undefined): boolean =>
  hooks?.pre_start?.some(({ per_replica }) => !per_replica) ?? false

/** Entries of `waiting_for` in a replica's status, on which other hosts and the CLI rely. */
export const RUNS_PRE_START = 'pre_start'
export const RUNS_POST_START = 'post_start'
export const AWAITS_PRE_START = 'pre_start of another replica'

/** What counts towards a service's version. An image's id and digest differ between engines. */
export const hooksFingerprint = ({ pre_start = [], ...others }: ServiceHooks): object => ({
  ...others,
  pre_start: pre_start.map(({ image, ...hook }) => ({ ...hook, image: image?.image_mark })),
})
