import type { HandlerEvent, HandlerNode } from '../../../api/client/handler-types.ts'
import { findMatchingKey, parseEventKey } from '../event-keys.ts'

export type HandlerFunction = (event: HandlerEvent, node: HandlerNode) => unknown

const SHAPE = "export default { 'user:deploy'(event, node) {} }"

/** The functions that a module exports by default, by what they hear. Throws TypeError. */
export const readExports = (found: unknown) => {
  const module = found as { default?: unknown }
  // What was compiled to CommonJS has its default export inside.
  const inner = (module.default as { default?: unknown } | undefined)?.default
  const handlers = inner ?? module.default
  if (typeof handlers !== 'object' || handlers === null) {
    throw new TypeError(`no handlers: expected ${SHAPE}`)
  }
  const functions = new Map<string, HandlerFunction>()
  for (const [name, hears] of Object.entries(handlers)) {
    const key = parseEventKey(name)
    if (key === undefined) throw new TypeError(`no such event: ${name}; expected as in ${SHAPE}`)
    if (typeof hears !== 'function') throw new TypeError(`${name}: expected a function`)
    // Bound, so that `this` is the object, as it looks in the source.
    functions.set(key, hears.bind(handlers) as HandlerFunction)
  }
  if (functions.size === 0) throw new TypeError(`handles no events: expected ${SHAPE}`)
  return {
    keys: [...functions.keys()],
    handlerOf: (event: HandlerEvent): HandlerFunction | undefined =>
      functions.get(findMatchingKey(functions.keys(), event) ?? ''),
  }
}
