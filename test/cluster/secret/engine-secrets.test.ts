import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  type EngineSecretsOptions,
  readEngineSecrets,
} from '../../../src/cluster/secret/engine-secrets.ts'
import { serializeSecret } from '../../../src/cluster/secret/secret-file.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

const SECRET = serializeSecret({ cluster: 'c', secret: Buffer.alloc(32, 7), epoch: 0, epochs: [0] })

/** The secrets that are found, and in which nodes; of `files` an error is thrown. */
const found = async (files: Record<string, string | undefined | Error>, stopped = ['']) => {
  const looks: string[] = []
  const options: EngineSecretsOptions = {
    cluster: 'c',
    nodes: async () =>
      Object.keys(files).map((id) => ({
        id,
        names: [id],
        addresses: [],
        key: id,
        isRunning: !stopped.includes(id),
      })),
    readSecret: async (id) => {
      looks.push(id)
      const file = files[id]
      if (file instanceof Error) throw file
      return file
    },
    log: recordingLogger(),
  }
  return { count: (await readEngineSecrets(options)).length, looks }
}

describe('the secret of other nodes on the engine', () => {
  test('is asked for until one has it: all of them only when the oldest has none', async () => {
    assert.deepEqual(await found({ a: SECRET, b: SECRET, c: SECRET }), { count: 1, looks: ['a'] })
    const { count, looks } = await found({ a: undefined, b: SECRET, c: SECRET })
    assert.deepEqual([count, looks], [2, ['a', 'b', 'c']])
    assert.deepEqual((await found({ a: SECRET, b: SECRET }, ['a'])).looks, ['b'])
  })

  test('is not taken for missing while it cannot be read, unless its node may stay so', async () => {
    const busy = new DockerError('timeout', 'no answer in time', { retryable: true })
    await assert.rejects(found({ a: busy, b: SECRET }), /no answer/)
    const broken = new DockerError('server', 'read a file', { retryable: true })
    await assert.rejects(found({ a: broken }), /read a file/)
    assert.equal((await found({ a: broken }, ['a'])).count, 0)
    assert.equal((await found({ a: '{', b: SECRET })).count, 1)
  })
})
