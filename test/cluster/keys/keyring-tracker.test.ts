import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createKeyringTracker } from '../../../src/cluster/keys/keyring-tracker.ts'
import { type KeyEpochs, toKeyEpochs } from '../../../src/cluster/secret/secret.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { keyringAt, SECRET } from './fake-keyring.ts'

const follow = ({
  keys,
  fails = 0,
  told = [],
}: {
  keys: string[]
  fails?: number
  told?: string[]
}) => {
  const done: KeyEpochs[] = []
  const log = recordingLogger()
  let left = fails
  const keyring = createKeyringTracker({
    secret: SECRET,
    epochs: toKeyEpochs(0),
    readKeys: async () => keys,
    members: () => told.map((epoch, at) => ({ id: `${at}`, tags: { epoch } })),
    onKeyEpochs: async (epochs) => {
      if (left-- > 0) throw new Error('ENOSPC')
      done.push(epochs)
    },
    log,
  })
  const said = (): string[] => log.lines.map(({ message }) => message)
  return { ...keyring, done, said }
}

describe("the epochs of the node's serf", () => {
  test('that cannot be kept are followed, said once, and tried again until they are', async () => {
    const { refresh, keyring, done, said } = follow({ keys: keyringAt(1, [0]), fails: 2 })
    await refresh()
    assert.deepEqual([keyring().epoch, done, said().length], [1, [], 1])
    await refresh()
    assert.deepEqual([done, said().length], [[], 1])
    for (let again = 0; again < 3; again++) await refresh()
    assert.deepEqual(done, [{ epoch: 1, epochs: [0, 1] }])
  })

  test('are known when they were learned, however far from the own ones', async () => {
    const { refresh, addCandidates, keyring, said } = follow({ keys: keyringAt(40) })
    addCandidates([39, 40])
    await refresh()
    assert.deepEqual([keyring().epoch, said()], [40, []])
  })

  test('are looked for where members say, when nothing else explains the key in use', async () => {
    const { refresh, keyring } = follow({ keys: keyringAt(40), told: ['7', '40'] })
    await refresh()
    assert.equal(keyring().epoch, 40)
    const foreign = follow({ keys: keyringAt(40), told: ['999999'] })
    await foreign.refresh()
    assert.match(foreign.said()[0] ?? '', /set by hand/)
  })
})
