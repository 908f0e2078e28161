import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { rejoinWithToken } from '../../../../src/cluster/secret/replace/catch-up.ts'
import {
  answerRequest,
  type SecretState,
  switchSecret,
} from '../../../../src/cluster/secret/replace/secret-state.ts'
import {
  createSecretWatcher,
  LEFT_BEHIND_MESSAGE,
} from '../../../../src/cluster/secret/replace/secret-watcher.ts'
import { clusterId, newSecret } from '../../../../src/cluster/secret/secret.ts'
import { createSecretStore } from '../../../../src/cluster/secret/secret-store.ts'
import { encodeToken } from '../../../../src/cluster/secret/token.ts'
import { untilEqual } from '../../../support/eventually.ts'
import { recordingLogger } from '../../../support/recording-logger.ts'

const first = newSecret()
const second = switchSecret(first, newSecret().secret)
const third = switchSecret(second, newSecret().secret)
const ballot = { round: 1, nonce: 0 }
const accepted = { ballot, secret: second.secret.toString('base64'), members: [], excluded: [] }
const ADDRESS = { host: '10.0.0.5', port: 7947 }
const FACTS = { isSwitching: false, isStarting: false }

const storeOf = (state: SecretState, save = async () => {}) =>
  createSecretStore(state, { save, onChange: () => {}, log: recordingLogger() })

/** A member with this state, which answers only to its own key. */
const member = (state: SecretState) => async (_address: unknown, secret: Buffer) =>
  state.secret.equals(secret)
    ? answerRequest(state, { cluster: clusterId(secret), member: 'a' }, FACTS).reply
    : undefined

const tokenOf = (state: SecretState): string =>
  encodeToken({ ...state, seeds: [{ address: '10.0.0.5:7946' }] })

describe('rejoining with a token', () => {
  test('takes its secret, and learns the ones in between', async () => {
    const store = storeOf(first)
    await rejoinWithToken(tokenOf(third), [], { store, ask: member(third) })
    assert.deepEqual(store.current(), third)
  })

  test('changes nothing for a token that is old, of another cluster, or accepted by nobody', async () => {
    const stranger = newSecret()
    const cases = [
      [first, first, /was replaced/],
      [second, second, /already has/],
      [stranger, stranger, /belongs to another cluster/],
      [third, stranger, /no member accepts/],
    ] as const
    for (const [token, answering, message] of cases) {
      const store = storeOf(second)
      await assert.rejects(
        rejoinWithToken(tokenOf(token), [], { store, ask: member(answering) }),
        message,
      )
      assert.equal(store.current(), second)
    }
  })
})

describe('a node whose key is refused as replaced', () => {
  const refuse = (state: SecretState, neighbours: SecretState[] = []) => {
    const [store, stop, problems] = [storeOf(state), new AbortController(), [] as unknown[]]
    const watcher = createSecretWatcher({
      store: () => store,
      ask: member(second),
      neighbours: async () => neighbours,
      onProblem: (problem) => problems.push(problem?.text),
      log: recordingLogger(),
      signal: stop.signal,
    })
    void watcher.run()
    watcher.onRetired(ADDRESS)
    return { store, watcher, problems, [Symbol.dispose]: () => stop.abort() }
  }

  test('says how to come back, until it is back', async () => {
    using node = refuse(first)
    await untilEqual(() => node.problems, [LEFT_BEHIND_MESSAGE])
    await node.store.update(() => ({ next: second }))
    node.watcher.wake()
    await untilEqual(() => node.problems, [LEFT_BEHIND_MESSAGE, undefined])
  })

  test('switches without a warning if it had accepted the secret, or a neighbour has it', async () => {
    using prepared = refuse({ ...first, accepted })
    using beside = refuse(first, [second])
    await untilEqual(() => [prepared.store.current(), beside.store.current()], [second, second])
    assert.deepEqual([prepared.problems, beside.problems], [[], []])
  })
})

describe('a node with a full disk', () => {
  const failToSave = () => Promise.reject(new Error('no space left'))

  test('accepts no secret, but switches to one that it has saved', async () => {
    const request = { cluster: clusterId(first.secret), member: 'a', accept: accepted }
    const store = storeOf(first, failToSave)
    await assert.rejects(store.update((state) => answerRequest(state, request, FACTS)))
    assert.equal(store.current(), first)

    const prepared = storeOf({ ...first, accepted }, failToSave)
    await prepared.update(() => ({ next: second }))
    assert.equal(prepared.current(), second)
  })
})

describe('a host', () => {
  test('does not show an accepted secret to a removed host', () => {
    const request = {
      cluster: clusterId(first.secret),
      member: 'h3.1',
      host: 'id3',
      prepare: ballot,
    }
    const replyWith = (removed: string[]) =>
      answerRequest({ ...first, accepted }, request, { ...FACTS, roster: { hosts: [], removed } })
        .reply
    assert.deepEqual([replyWith([]).accepted, replyWith(['id3']).accepted], [accepted, undefined])
  })
})
