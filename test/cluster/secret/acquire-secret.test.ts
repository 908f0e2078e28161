import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  type AcquireSecretOptions,
  acquireSecret,
  type SecretEngine,
} from '../../../src/cluster/secret/acquire-secret.ts'
import { switchSecret } from '../../../src/cluster/secret/replace/secret-state.ts'
import { newSecret, toKeyEpochs } from '../../../src/cluster/secret/secret.ts'
import type { SavedSecret } from '../../../src/cluster/secret/secret-file.ts'
import { encodeToken } from '../../../src/cluster/secret/token.ts'
import { pause } from '../../../src/lib/time.ts'
import { eventually } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

const savedSecret = (cluster = 'default'): SavedSecret => ({ ...newSecret(), cluster })

const acquire = (options: Partial<AcquireSecretOptions>) => {
  const saved: SavedSecret[] = []
  const waiting: string[] = []
  const result = acquireSecret({
    cluster: 'default',
    tokens: [],
    hasPeer: false,
    saved: undefined,
    engine: undefined,
    save: async (secret) => void saved.push(secret),
    log: recordingLogger(),
    onWaiting: (message) => waiting.push(message),
    signal: AbortSignal.timeout(60_000),
    retryMs: 5,
    ...options,
  })
  return { result, saved, waiting }
}

const engineWith = (secrets: SavedSecret[]): SecretEngine => ({
  readNeighbourSecrets: async () => secrets,
  withFoundingLock: async (run) => {
    await run()
    return true
  },
})

describe('the cluster secret', () => {
  test('is taken from a token before anything else, and saved', async () => {
    const fromToken = newSecret()
    const { result, saved } = acquire({
      tokens: [encodeToken({ ...fromToken, seeds: [] })],
      saved: savedSecret(),
      engine: engineWith([savedSecret()]),
    })
    const { secret, from } = await result
    assert.equal(from, 'token')
    assert.deepEqual(secret, fromToken.secret)
    assert.deepEqual(saved[0]?.secret, fromToken.secret)
  })

  test('is never founded again if the saved one is damaged: the node waits and says why', async () => {
    const secrets: SavedSecret[] = []
    for (const engine of [undefined, engineWith([])]) {
      const stop = new AbortController()
      const { result, saved, waiting } = acquire({ saved: 'damaged', engine, signal: stop.signal })
      await eventually(() =>
        assert.match(waiting[0] ?? '', /secret\.json is damaged.*token.*remove/),
      )
      assert.deepEqual(saved, [])
      stop.abort()
      await assert.rejects(result)
    }
    const { result, waiting } = acquire({ saved: 'damaged', engine: engineWith(secrets) })
    await eventually(() => assert.equal(waiting.length, 1))
    secrets.push(savedSecret())
    assert.equal((await result).from, 'engine')
  })

  test('uses the newer key epoch of the token and the saved state, and keeps the older keys', async () => {
    const saved = { ...savedSecret(), ...toKeyEpochs(2, [1]) }
    const tokensAt = (epoch: number) => [encodeToken({ secret: saved.secret, epoch, seeds: [] })]
    const old = acquire({ tokens: tokensAt(0), saved })
    const { epoch, epochs } = await old.result
    assert.deepEqual({ epoch, epochs }, { epoch: 2, epochs: [0, 1, 2] })
    assert.deepEqual(old.saved[0]?.epochs, [0, 1, 2])
    const fresh = await acquire({ tokens: tokensAt(3), saved }).result
    assert.equal(fresh.epoch, 3)
    assert.deepEqual((await acquire({ tokens: tokensAt(5) }).result).epochs, [5])
  })

  test('is the saved one after a restart, unless that has another cluster name', async () => {
    const saved = savedSecret()
    assert.deepEqual((await acquire({ saved }).result).secret, saved.secret)
    const other = await acquire({ saved: savedSecret('elsewhere') }).result
    assert.equal(other.from, 'founded')
  })

  test('is read from another node on the engine, the first if they differ', async () => {
    const first = savedSecret()
    const { result, saved } = acquire({ engine: engineWith([first, savedSecret()]) })
    assert.deepEqual(await result, { secret: first.secret, epoch: 0, epochs: [0], from: 'engine' })
    assert.equal(saved.length, 1)
  })

  test('is created if no node has one and no peer is configured', async () => {
    const { result, saved } = acquire({ engine: engineWith([]) })
    assert.equal((await result).from, 'founded')
    assert.equal(saved.length, 1)
  })

  test('is never created if a peer is configured: the node waits with a hint and adopts it later', async () => {
    const secrets: SavedSecret[] = []
    const { result, saved, waiting } = acquire({ hasPeer: true, engine: engineWith(secrets) })
    await eventually(() => assert.equal(waiting.length, 1))
    await pause(30)
    assert.deepEqual(saved, [])
    assert.match(waiting[0] ?? '', /serfnode token/)
    const late = savedSecret()
    secrets.push(late)
    assert.deepEqual((await result).secret, late.secret)
    assert.equal(waiting.length, 1)
  })

  test('is the same for twenty nodes that start at once on one engine', async () => {
    const disks: SavedSecret[] = []
    let held = false
    const engine: SecretEngine = {
      readNeighbourSecrets: async () => {
        await pause(Math.random() * 4)
        return [...disks]
      },
      withFoundingLock: async (run) => {
        if (held) return false
        held = true
        await run().finally(() => {
          held = false
        })
        return true
      },
    }
    const save = async (secret: SavedSecret) => {
      await pause(Math.random() * 4)
      disks.push(secret)
    }
    const results = await Promise.all(
      Array.from({ length: 20 }, () => acquire({ engine, save }).result),
    )
    assert.equal(new Set(results.map(({ secret }) => secret.toString('hex'))).size, 1)
    assert.equal(results.filter(({ from }) => from === 'founded').length, 1)
  })

  test('is acquired even if the engine fails for a while', async () => {
    let calls = 0
    const engine: SecretEngine = {
      ...engineWith([]),
      readNeighbourSecrets: async () => {
        if (calls++ < 3) throw new Error('500')
        return []
      },
    }
    assert.equal((await acquire({ engine }).result).from, 'founded')
  })
})

describe('a token whose secret was replaced', () => {
  const first = savedSecret()
  const tokens = [encodeToken({ ...first, seeds: [] })]
  const replace = (before: SavedSecret): SavedSecret => ({
    ...switchSecret(before, newSecret().secret),
    cluster: 'default',
  })
  const [second, other] = [replace(first), replace(savedSecret())]
  const third = replace(second)

  test('loses to the saved secret, also after several replacements', async () => {
    const { result, saved } = acquire({ tokens, saved: third })
    assert.deepEqual([await result, saved], [{ ...third, from: 'state' }, []])
  })

  test('loses to the newest secret of its cluster on the engine, and to no other', async () => {
    const { result, saved } = acquire({ tokens, engine: engineWith([other, second, third]) })
    assert.deepEqual((await result).secret, third.secret)
    assert.deepEqual(saved.at(-1), third)
    assert.deepEqual((await acquire({ tokens, engine: engineWith([other]) }).result).from, 'token')
  })

  test('still moves a node of another cluster, which forgets its history', async () => {
    const { secret, retired } = await acquire({ tokens, saved: other }).result
    assert.deepEqual([secret, retired], [first.secret, undefined])
  })

  test('keeps what the node has accepted in an unfinished replacement', async () => {
    const ballot = { round: 1, nonce: 0 }
    const accepted = { ballot, secret: second.secret.toString('base64'), members: [], excluded: [] }
    const before = { ...first, promised: ballot, accepted }
    const { result, saved } = acquire({ tokens, saved: before })
    assert.deepEqual([await result, saved], [{ ...before, from: 'token' }, [before]])
  })
})
