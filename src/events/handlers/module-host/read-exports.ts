import type { HandlerEvent, HandlerNode } from '../../../api/client/handler-types.ts'
import { parseEventKey } from '../../../spec/event-names.ts'
import { findMatchingKey } from '../event-keys.ts'

type ExportedHandler = (event: HandlerEvent, node: HandlerNode) => unknown

const EXAMPLE = "export default { 'user:deploy'(event, node) {} }"

/** Indexes the functions of a module's default export by event key. Throws TypeError. */
export const readExports = (imported: unknown) => {
  const module = imported as { default?: unknown }
  // A module that was compiled to CommonJS nests its default export.
  const inner = (module.default as { default?: unknown } | undefined)?.default
  const handlers = inner ?? module.default
  if (typeof handlers !== 'object' || handlers === null) {
    throw new TypeError(`no handlers: expected ${EXAMPLE}`)
  }
  const functions = new Map<string, ExportedHandler>()
  for (const [name, handler] of Object.entries(handlers)) {
    const key = parseEventKey(name)
    if (key === undefined) throw new TypeError(`no such event: ${name}; expected as in ${EXAMPLE}`)
    if (typeof handler !== 'function') throw new TypeError(`${name}: expected a function`)
    // Bind it, so that `this` is the exported object, as the source suggests.
    functions.set(key, handler.bind(handlers) as ExportedHandler)
  }
  if (functions.size === 0) throw new TypeError(`handles no events: expected ${EXAMPLE}`)
  return {
    keys: [...functions.keys()],
    findHandler: (event: HandlerEvent): ExportedHandler | undefined =>
      functions.get(findMatchingKey(functions.keys(), event) ?? ''),
  }
}
