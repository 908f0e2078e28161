// Converts the lifecycle hooks of a Compose service to the form that hosts run.
import type { ExecHook, InitHook, ServiceHooks } from '../service/hooks.ts'
import type { ComposeService } from './model.ts'
import type { ComposeHook, ComposePreStartHook } from './model-parts.ts'

/** By reference: the images that `pre_start` names, other than the service's own. */
export type HookImages = ReadonlyMap<string, NonNullable<InitHook['image']>>

/** The references that `HookImages` needs. */
export const hookImageRefs = ({ pre_start = [], image }: ComposeService): string[] => [
  ...new Set(pre_start.flatMap((hook) => (hook.image && hook.image !== image ? hook.image : []))),
]

/** Undefined if the service has none. */
export const toServiceHooks = (
  { pre_start = [], post_start = [], pre_stop = [] }: ComposeService,
  images: HookImages,
): ServiceHooks | undefined => {
  const hooks = {
    ...(pre_start.length > 0 && { pre_start: pre_start.map((hook) => toInitHook(hook, images)) }),
    ...(post_start.length > 0 && { post_start: post_start.map(toExecHook) }),
    ...(pre_stop.length > 0 && { pre_stop: pre_stop.map(toExecHook) }),
  }
  return Object.keys(hooks).length > 0 ? hooks : undefined
}

const toExecHook = (hook: ComposeHook): ExecHook => ({
  command: hook.command ?? [],
  ...toProcessSettings(hook),
})

const toInitHook = (hook: ComposePreStartHook, images: HookImages): InitHook => {
  const image = images.get(hook.image ?? '')
  return {
    ...(hook.command && { command: hook.command }),
    ...toProcessSettings(hook),
    ...(image && { image }),
    ...(hook.per_replica && { per_replica: true }),
  }
}

const toProcessSettings = ({ user, privileged, working_dir, environment = {} }: ComposeHook) => {
  const variables = Object.entries(environment).flatMap(([name, value]) =>
    value === null ? [] : `${name}=${value}`,
  )
  return {
    ...(user && { user }),
    ...(privileged && { privileged }),
    ...(working_dir && { working_dir }),
    ...(variables.length > 0 && { environment: variables.sort() }),
  }
}
