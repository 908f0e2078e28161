import { existsSync, writeSync } from 'node:fs'
import type { Socket } from 'node:net'
import { pathToFileURL } from 'node:url'
import { createLineReader, type FromModule, type ToModule } from '../module/protocol.ts'
import { BUNDLE_SUFFIX } from '../types.ts'
import { describeThrown } from './describe-thrown.ts'
import { createNodeClient } from './node-client.ts'
import { encodeAnswer, toHandlerEvent } from './payloads.ts'
import { readExports } from './read-exports.ts'

/** The catalog of a thousand members has a few hundred KB. */
const MAX_LINE_BYTES = 64 * 1024 * 1024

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
