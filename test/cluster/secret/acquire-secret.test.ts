import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  type AcquireSecretOptions,
  acquireSecret,
  type SecretEngine,
} from '../../../src/cluster/secret/acquire-secret.ts'
import { newSecret, toKeyEpochs } from '../../../src/cluster/secret/secret.ts'
import type { SavedSecret } from '../../../src/cluster/secret/secret-file.ts'
import { encodeToken } from '../../../src/cluster/secret/token.ts'
import { pause } from '../../../src/lib/time.ts'
import { eventually } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

const kept = (cluster = 'default'): SavedSecret => ({ ...newSecret(), cluster })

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
  withFoundingLock: async (found) => {
    await found()
    return true
  },
})

describe('the cluster secret', () => {
  test('is taken from a token before anything else, and kept', async () => {
    const mine = newSecret()
    const { result, saved } = acquire({
      tokens: [encodeToken({ ...mine, seeds: [] })],
      saved: kept(),
      engine: engineWith([kept()]),
    })
    const { secret, from } = await result
    assert.equal(from, 'token')
    assert.deepEqual(secret, mine.secret)
    assert.deepEqual(saved[0]?.secret, mine.secret)
  })

  test('that is damaged is never founded anew: it is awaited, and that is said', async () => {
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
    secrets.push(kept())
    assert.equal((await result).from, 'engine')
  })

  test('of a token and of the own state is the younger one of the two, with the older keys', async () => {
    const saved = { ...kept(), ...toKeyEpochs(2, [1]) }
    const tokenOf = (epoch: number) => [encodeToken({ secret: saved.secret, epoch, seeds: [] })]
    const old = acquire({ tokens: tokenOf(0), saved })
    const { epoch, epochs } = await old.result
    assert.deepEqual({ epoch, epochs }, { epoch: 2, epochs: [0, 1, 2] })
    assert.deepEqual(old.saved[0]?.epochs, [0, 1, 2])
    const fresh = await acquire({ tokens: tokenOf(3), saved }).result
    assert.equal(fresh.epoch, 3)
    assert.deepEqual((await acquire({ tokens: tokenOf(5) }).result).epochs, [5])
  })

  test('is the kept one after a restart, unless it is of another cluster name', async () => {
    const saved = kept()
    assert.deepEqual((await acquire({ saved }).result).secret, saved.secret)
    const other = await acquire({ saved: kept('elsewhere') }).result
    assert.equal(other.from, 'founded')
  })

  test('is read from another node of the engine, the first one when they differ', async () => {
    const first = kept()
    const { result, saved } = acquire({ engine: engineWith([first, kept()]) })
    assert.deepEqual(await result, { secret: first.secret, epoch: 0, epochs: [0], from: 'engine' })
    assert.equal(saved.length, 1)
  })

  test('is founded when nobody has one and no peer is named', async () => {
    const { result, saved } = acquire({ engine: engineWith([]) })
    assert.equal((await result).from, 'founded')
    assert.equal(saved.length, 1)
  })

  test('is never founded when a peer is named: the node waits, says how to go on, and takes it later', async () => {
    const secrets: SavedSecret[] = []
    const { result, saved, waiting } = acquire({ hasPeer: true, engine: engineWith(secrets) })
    await eventually(() => assert.equal(waiting.length, 1))
    await pause(30)
    assert.deepEqual(saved, [])
    assert.match(waiting[0] ?? '', /serfnode token/)
    const late = kept()
    secrets.push(late)
    assert.deepEqual((await result).secret, late.secret)
    assert.equal(waiting.length, 1)
  })

  test('is one for twenty nodes that start at the same moment on one engine', async () => {
    const disks: SavedSecret[] = []
    let held = false
    const engine: SecretEngine = {
      readNeighbourSecrets: async () => {
        await pause(Math.random() * 4)
        return [...disks]
      },
      withFoundingLock: async (found) => {
        if (held) return false
        held = true
        await found().finally(() => {
          held = false
        })
        return true
      },
    }
    const save = async (secret: SavedSecret) => {
      await pause(Math.random() * 4)
      disks.push(secret)
    }
    const all = await Promise.all(
      Array.from({ length: 20 }, () => acquire({ engine, save }).result),
    )
    assert.equal(new Set(all.map(({ secret }) => secret.toString('hex'))).size, 1)
    assert.equal(all.filter(({ from }) => from === 'founded').length, 1)
  })

  test('survives an engine that fails for a while', async () => {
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
