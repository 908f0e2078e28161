import { existsSync, writeSync } from 'node:fs'
import type { Socket } from 'node:net'
import { dirname, relative } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import type { HandlerEvent, HandlerNode } from '../../../api/client/handler-types.ts'
import { parseEventKey } from '../../../spec/event-names.ts'
import { findMatchingKey } from '../event-keys.ts'
import { createLineReader, type FromModule, type ToModule } from '../module/protocol.ts'
import { BUNDLE_SUFFIX } from '../types.ts'
import { createNodeClient } from './node-client.ts'
import { encodeAnswer, toHandlerEvent } from './payloads.ts'

/** The catalog of a thousand members has a few hundred KB. */
const MAX_LINE_BYTES = 64 * 1024 * 1024

type ExportedHandler = (event: HandlerEvent, node: HandlerNode) => unknown

const EXAMPLE = "export default { 'user:deploy'(event, node) {} }"

/** Loads the module, and calls its functions for the agent's events until the pipe closes. */
export const runModule = async (file: string, pipe: Socket): Promise<void> => {
  const send = (message: FromModule): void => {
    pipe.write(`${JSON.stringify(message)}\n`)
  }
  const reportCrash = (error: unknown): void => {
    const message: FromModule = { type: 'broken', message: describeThrown(error, file) }
    try {
      // Write synchronously, because the process exits in this tick.
      writeSync(
        (pipe as unknown as { _handle: { fd: number } })._handle.fd,
        `${JSON.stringify(message)}\n`,
      )
    } catch {
      // The agent then takes the error from stderr.
    }
  }
  process.on('uncaughtExceptionMonitor', reportCrash)
  // The module must not outlive the agent.
  pipe.once('close', () => process.exit(0))
  pipe.on('error', () => process.exit(0))

  const { node, onReply, setSelf } = createNodeClient(send)
  const aborts = new Map<number, AbortController>()
  const loaded = loadModule(file)

  const onEvent = async ({ seq, event }: ToModule & { type: 'event' }): Promise<void> => {
    const abort = new AbortController()
    aborts.set(seq, abort)
    try {
      const handlerEvent = toHandlerEvent(event, abort.signal)
      const handler = (await loaded).findHandler(handlerEvent)
      const answer = handler ? encodeAnswer(await handler(handlerEvent, node)) : undefined
      const isAnswer = handlerEvent.type === 'query' && answer !== undefined
      send({ type: 'done', seq, ...(isAnswer && { answer: answer.toString('base64') }) })
    } catch (error) {
      send({ type: 'done', seq, error: describeThrown(error, file) })
    } finally {
      aborts.delete(seq)
    }
  }
  const onMessage = (message: ToModule): void => {
    if (message.type === 'ping') send({ type: 'pong' })
    else if (message.type === 'event') void onEvent(message)
    else if (message.type === 'abort') aborts.get(message.seq)?.abort()
    else if (message.type === 'hello') setSelf(message.self)
    else onReply(message)
  }
  pipe.on(
    'data',
    createLineReader(MAX_LINE_BYTES, (line) => onMessage(JSON.parse(line))),
  )
  try {
    send({ type: 'ready', keys: (await loaded).keys })
  } catch (error) {
    console.error(error)
    reportCrash(error)
    process.exit(1)
  }
}

const loadModule = async (file: string) => {
  // Prefer the bundle from `serfnode build`. For the source, the runtime strips the types.
  const bundle = `${file}${BUNDLE_SUFFIX}`
  const imported: unknown = await import(pathToFileURL(existsSync(bundle) ? bundle : file).href)
  return readExports(imported)
}

/** Describes a thrown value in one line, with its location in the module's folder. */
const describeThrown = (thrown: unknown, file: string): string => {
  if (!(thrown instanceof Error)) return `thrown: ${stringify(thrown)}`
  const location = findLocation(thrown.stack ?? '', dirname(file))
  return `${thrown.name}: ${thrown.message}${location && ` (${location})`}`
}

const stringify = (thrown: unknown): string => {
  try {
    return String(thrown)
  } catch {
    // Converting an object to a string can throw, too.
    return typeof thrown
  }
}

const findLocation = (stack: string, folder: string): string => {
  for (const [, file = '', position = ''] of stack.matchAll(
    /(file:\/\/\/[^\s)]+?|\/[^\s():]+)(:\d+(?::\d+)?)/g,
  )) {
    const path = file.startsWith('file:') ? fileURLToPath(file) : file
    const inside = relative(folder, path)
    if (!inside.startsWith('..')) return inside + position
  }
  return ''
}

/** Indexes the functions of a module's default export by event key. Throws TypeError. */
const readExports = (imported: unknown) => {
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
