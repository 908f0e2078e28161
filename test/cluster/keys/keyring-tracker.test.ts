import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createKeyringTracker } from '../../../src/cluster/keys/keyring-tracker.ts'
import { type KeyEpochs, toKeyEpochs } from '../../../src/cluster/secret/secret.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { keyringAt, SECRET } from './fake-keyring.ts'

const createTracker = ({
  keys,
  fails = 0,
  advertised = [],
}: {
  keys: string[]
  fails?: number
  advertised?: string[]
}) => {
  const saved: KeyEpochs[] = []
  const log = recordingLogger()
  let failuresLeft = fails
  const tracker = createKeyringTracker({
    secret: SECRET,
    epochs: toKeyEpochs(0),
    readKeys: async () => keys,
    members: () => advertised.map((epoch, index) => ({ id: `${index}`, tags: { epoch } })),
    onKeyEpochs: async (epochs) => {
      if (failuresLeft-- > 0) throw new Error('ENOSPC')
      saved.push(epochs)
    },
    log,
  })
  const logged = (): string[] => log.lines.map(({ message }) => message)
  return { ...tracker, saved, logged }
}

describe('the keyring tracker', () => {
  test('follows key epochs that it cannot save, warns once and keeps retrying', async () => {
    const { refresh, keyring, saved, logged } = createTracker({ keys: keyringAt(1, [0]), fails: 2 })
    await refresh()
    assert.deepEqual([keyring().epoch, saved, logged().length], [1, [], 1])
    await refresh()
    assert.deepEqual([saved, logged().length], [[], 1])
    for (let again = 0; again < 3; again++) await refresh()
    assert.deepEqual(saved, [{ epoch: 1, epochs: [0, 1] }])
  })

  test('identifies distant key epochs that were added as candidates', async () => {
    const { refresh, addCandidates, keyring, logged } = createTracker({ keys: keyringAt(40) })
    addCandidates([39, 40])
    await refresh()
    assert.deepEqual([keyring().epoch, logged()], [40, []])
  })

  test('tries the advertised key epochs if no other explains the primary key', async () => {
    const { refresh, keyring } = createTracker({ keys: keyringAt(40), advertised: ['7', '40'] })
    await refresh()
    assert.equal(keyring().epoch, 40)
    const foreign = createTracker({ keys: keyringAt(40), advertised: ['999999'] })
    await foreign.refresh()
    assert.match(foreign.logged()[0] ?? '', /set manually/)
  })
})
