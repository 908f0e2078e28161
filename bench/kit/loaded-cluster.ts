import { randomBytes } from 'node:crypto'
import { connectToNode } from './connect-to-node.ts'
import { startNodes } from './nodes.ts'
import { createPlainSerfs } from './plain-serfs.ts'
import type { ScenarioContext } from './scenario.ts'

/** Three members that take turns emitting events, and what each of them receives. */
export type LoadedCluster = {
  emit: (payload: string) => Promise<void>
  /** The payloads that each member has received. */
  received: readonly ReadonlySet<string>[]
  /** How often any member observed another one fail or leave. */
  lost: () => number
  /** The number of alive members in each member's list. */
  alive: () => Promise<number[]>
  /** Rotates the key, and resolves when all members use the new one. */
  rotate: () => Promise<void>
  /** Whether every member has removed the old key. */
  isDone: () => Promise<boolean>
  close: () => void
}

const EVENT = 'load'
const NAMES = ['one', 'two', 'three']

const roundRobin = <T>(list: readonly T[]): (() => T) => {
  let turn = 0
  return () => list[turn++ % list.length]!
}

/** Three nodes. */
export const loadedNodes = async (context: ScenarioContext): Promise<LoadedCluster> => {
  const nodes = await startNodes(context, NAMES)
  const apis = await Promise.all(nodes.map(({ container }) => connectToNode(container)))
  let lost = 0
  const received = apis.map((api) => {
    const payloads = new Set<string>()
    const follow = async (): Promise<void> => {
      for await (const message of api.stream()) {
        if (message.type === 'event' && message.event.name === EVENT) {
          payloads.add(message.event.payload ?? '')
        } else if (message.type === 'catalog') {
          lost += message.changes.filter(({ member }) => member.status !== 'alive').length
        }
      }
    }
    // If the stream fails, the missing events count as lost.
    void follow().catch(() => {})
    return payloads
  })
  const [nextSender, nextRotator] = [roundRobin(apis), roundRobin(apis)]
  return {
    received,
    emit: (payload) => nextSender().raise(EVENT, payload),
    lost: () => lost,
    alive: () =>
      Promise.all(
        apis.map(
          async (api) => (await api.members()).filter(({ status }) => status === 'alive').length,
        ),
      ),
    rotate: async () => {
      await nextRotator().rotateKeys()
    },
    isDone: async () => {
      const keyrings = await Promise.all(apis.map((api) => api.keys()))
      return keyrings.every(
        ({ epoch, epochs }) => epochs.length === 1 && epoch === keyrings[0]?.epoch,
      )
    },
    close: () => {
      for (const api of apis) api.close()
    },
  }
}

/** Three bare Serf agents, whose key is rotated manually: install, use, remove. */
export const loadedSerfs = async (context: ScenarioContext): Promise<LoadedCluster> => {
  const names = NAMES.map((name) => `serf-${name}`)
  let key = randomBytes(32).toString('base64')
  const launcher = createPlainSerfs(context, { key })
  const plain = await launcher.startAll(names)
  const serfs = plain.map(({ serf }) => serf)
  let lost = 0
  const listening = await Promise.all(plain.map(({ container }) => launcher.connect(container)))
  const received = listening.map((serf) => {
    const payloads = new Set<string>()
    const follow = async (): Promise<void> => {
      for await (const event of serf.stream('user,member-failed,member-leave', context.signal)) {
        if (event.type === 'user') payloads.add(Buffer.from(event.payload).toString())
        else if (event.type !== 'query') lost += event.members.length
      }
    }
    void follow().catch(() => {})
    return payloads
  })
  const [nextSender, nextRotator] = [roundRobin(serfs), roundRobin(listening)]
  return {
    received,
    emit: (payload) => nextSender().event(EVENT, Buffer.from(payload)),
    lost: () => lost,
    alive: () =>
      Promise.all(
        serfs.map(
          async (serf) => (await serf.members()).filter(({ status }) => status === 'alive').length,
        ),
      ),
    rotate: async () => {
      const next = randomBytes(32).toString('base64')
      const serf = nextRotator()
      await serf.installKey(next)
      await serf.useKey(next)
      await serf.removeKey(key)
      key = next
    },
    isDone: async () => true,
    close: () => {
      for (const serf of [...serfs, ...listening]) serf.close()
    },
  }
}
