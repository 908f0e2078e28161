// A container carries its hooks in a label. So it keeps those of its own version during an update
// or after its service was deleted, and whoever stops it can run them.
import * as v from 'valibot'
import { parseJsonAs, readonlyArray } from '../../lib/json-schemas.ts'
import { ExecHookSchema, type ServiceHooks } from '../../spec/service/hooks.ts'
import { LABEL } from '../labels.ts'

const ContainerHooksSchema = v.object({
  has_pre_start: v.optional(v.boolean(), false),
  post_start: v.optional(readonlyArray(ExecHookSchema), []),
  pre_stop: v.optional(readonlyArray(ExecHookSchema), []),
})

type ContainerHooks = v.InferOutput<typeof ContainerHooksSchema>

const NO_HOOKS: ContainerHooks = { has_pre_start: false, post_start: [], pre_stop: [] }

export const toHookLabel = (hooks: ServiceHooks | undefined): Record<string, string> => {
  if (!hooks) return {}
  const { pre_start = [], post_start, pre_stop } = hooks
  const value = { has_pre_start: pre_start.length > 0, post_start, pre_stop }
  return { [LABEL.hooks]: JSON.stringify(value) }
}

export const readHookLabel = (labels: Readonly<Record<string, string>>): ContainerHooks =>
  parseJsonAs(ContainerHooksSchema, labels[LABEL.hooks]) ?? NO_HOOKS
