// Members that run the real coordinator, acceptor and catch-up on a simulated clock, network and disk.

import { setImmediate as settle } from 'node:timers/promises'
import type { PeerAddress } from '../../../../src/cluster/rpc/peer-client.ts'
import type { Candidate } from '../../../../src/cluster/secret/replace/candidates.ts'
import {
  checkPendingSecret,
  rejoinWithToken,
} from '../../../../src/cluster/secret/replace/catch-up.ts'
import type { SecretRequest } from '../../../../src/cluster/secret/replace/messages.ts'
import { replaceSecret } from '../../../../src/cluster/secret/replace/replace-secret.ts'
import {
  answerRequest,
  pendingSecret,
  type SecretState,
} from '../../../../src/cluster/secret/replace/secret-state.ts'
import type { SurveyAnswer } from '../../../../src/cluster/secret/replace/send-request.ts'
import { clusterId, newSecret } from '../../../../src/cluster/secret/secret.ts'
import { parseSecret, serializeSecret } from '../../../../src/cluster/secret/secret-file.ts'
import { createSecretStore } from '../../../../src/cluster/secret/secret-store.ts'
import { encodeToken } from '../../../../src/cluster/secret/token.ts'
import { recordingLogger } from '../../../support/recording-logger.ts'

/** `hosts` know that `removed` was removed. It runs, and does not know. */
type ClusterShape = { hosts: string[]; nodes: string[]; removed: string }

const DETECTION_MS = 7_000
const TIMEOUT_MS = 2_000

export const simulateCluster = (shape: ClusterShape, random: () => number) => {
  const names = [...shape.hosts, ...shape.nodes, shape.removed]
  const first = newSecret()
  const timers: { at: number; fire(): void }[] = []
  const lastHeard = new Map<string, number>()
  /** Every secret that a member was sent, in base64. */
  const received = new Map(names.map((name) => [name, new Set<string>()]))
  const faults = { isolated: new Set<string>(), loss: 0, onSave: (_name: string): void => {} }
  let now = 0

  const sleep = (ms: number): Promise<void> =>
    new Promise((fire) => timers.push({ at: now + ms, fire }))
  const never = new Promise<never>(() => {})

  /** One run of a member's agent. Whatever it has begun hangs once it has crashed. */
  const startAgent = (name: string, initial: SecretState) => {
    const agent = { isUp: true, disk: serializeSecret({ ...initial, cluster: 'default' }) }
    const wait = (ms: number): Promise<void> =>
      sleep(ms).then(() => (agent.isUp ? undefined : never))
    const save = async (next: SecretState): Promise<void> => {
      await wait(20 * random())
      agent.disk = serializeSecret({ ...next, cluster: 'default' })
      faults.onSave(name)
      await wait(1)
    }
    const store = createSecretStore(initial, { save, onChange: () => {}, log: recordingLogger() })
    const ask = async ({ host }: PeerAddress, secret: Buffer) => {
      const request = { cluster: clusterId(store.current().secret), member: name }
      const answer = await transmit(name, host, secret, request)
      return typeof answer === 'object' ? answer : undefined
    }
    const watch = async (): Promise<void> => {
      for (;;) await wait(1_000).then(() => checkPendingSecret(undefined, { store, ask, random }))
    }
    void watch()
    return Object.assign(agent, { store, wait, ask })
  }
  const agents = new Map(names.map((name) => [name, startAgent(name, first)]))
  const agentOf = (name: string) => agents.get(name)!
  const stateOf = (name: string): SecretState => agentOf(name).store.current()

  const isLinked = (a: string, b: string): boolean =>
    agentOf(a).isUp && agentOf(b).isUp && faults.isolated.has(a) === faults.isolated.has(b)
  const isDelivered = (from: string, to: string): boolean =>
    from === to ? agentOf(to).isUp : isLinked(from, to) && random() >= faults.loss
  const admits = (name: string, key: Buffer): boolean =>
    [stateOf(name).secret, pendingSecret(stateOf(name))].some((held) => held?.equals(key))

  const factsOf = (name: string) => {
    const isHost = !shape.nodes.includes(name)
    const removed = name === shape.removed ? [] : [shape.removed]
    const hosts = shape.hosts.map((id) => ({ id, name: id, member: id, is_outdated: false }))
    const host = isHost && { host: name, roster: { hosts, removed } }
    return { isSwitching: false, isStarting: false, ...host }
  }
  const exchange = async (from: string, to: string, key: Buffer, request: SecretRequest) => {
    await sleep(200 * random() ** 3)
    if (!isDelivered(from, to) || (from !== to && !admits(to, key))) return 'silent'
    if (request.accept) received.get(to)?.add(request.accept.secret)
    const answer = (state: SecretState) => answerRequest(state, request, factsOf(to))
    const { reply } = await agentOf(to).store.update(answer)
    await sleep(200 * random() ** 3)
    if (!isDelivered(to, from)) return 'silent'
    if (reply.accepted) received.get(from)?.add(reply.accepted.secret)
    return reply
  }
  const transmit = async (...args: Parameters<typeof exchange>): Promise<SurveyAnswer> => {
    const sender = agentOf(args[0])
    const timeout = sleep(TIMEOUT_MS).then(() => 'silent' as const)
    const answer = await Promise.race([exchange(...args), timeout])
    return sender.isUp ? answer : never
  }

  /** Serf lists a member as alive until some time after their gossip has ended. */
  const candidatesOf = (self: string): Candidate[] =>
    names.map((id) => ({
      id,
      name: id,
      addr: id,
      port: 7946,
      peer: { host: id, port: 7947 },
      presence: now - (lastHeard.get(`${self} ${id}`) ?? 0) < DETECTION_MS ? 'alive' : 'lost',
    }))
  const gossip = async (): Promise<void> => {
    for (; ; await sleep(500)) {
      for (const [a, b] of names.flatMap((a) => names.map((b) => [a, b] as const))) {
        const isHeard = isLinked(a, b) && stateOf(a).secret.equals(stateOf(b).secret)
        if (isHeard) lastHeard.set(`${a} ${b}`, now)
      }
    }
  }
  void gossip()

  const runWhile = async (isGoing: () => boolean, check: () => void): Promise<void> => {
    for (await settle(); isGoing(); await settle()) {
      const [timer] = timers.sort((a, b) => a.at - b.at).splice(0, 1)
      now = timer?.at ?? now
      timer?.fire()
      check()
    }
  }

  return {
    first,
    faults,
    received,
    stateOf,
    admits,
    sleep,
    isUp: (name: string): boolean => agentOf(name).isUp,
    crash: (name: string): void => {
      agentOf(name).isUp = false
    },
    restart: (name: string): void => {
      agentOf(name).isUp = false
      agents.set(name, startAgent(name, parseSecret(agentOf(name).disk, name)))
    },
    replace: (self: string, exclude: string[] = []) =>
      replaceSecret({
        self,
        host: factsOf(self).host,
        exclude,
        state: agentOf(self).store.current,
        candidates: () => candidatesOf(self),
        send: ({ id }, request) => transmit(self, id, stateOf(self).secret, request),
        now: () => now,
        wait: agentOf(self).wait,
        random,
      }),
    rejoin: (name: string, source: string): Promise<void> => {
      const token = encodeToken({ ...stateOf(source), seeds: [{ address: `${source}:7946` }] })
      return rejoinWithToken(token, [], agentOf(name))
    },
    /** Advances the clock until `work` has settled. `check` runs after every step. */
    run: async <T>(work: Promise<T>, check: () => void = () => {}): Promise<T> => {
      let isSettled = false
      const end = (): void => {
        isSettled = true
      }
      work.then(end, end)
      await runWhile(() => !isSettled, check)
      return work
    },
  }
}

export type SimulatedCluster = ReturnType<typeof simulateCluster>
