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

/** Returns how many secrets were found and which nodes were read. An Error in `files` is thrown. */
const readSecrets = async (files: Record<string, string | undefined | Error>, stopped = ['']) => {
  const reads: string[] = []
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
      reads.push(id)
      const file = files[id]
      if (file instanceof Error) throw file
      return file
    },
    log: recordingLogger(),
  }
  return { count: (await readEngineSecrets(options)).length, reads }
}

describe('readEngineSecrets', () => {
  test('reads all nodes only if the oldest running one has no secret', async () => {
    assert.deepEqual(await readSecrets({ a: SECRET, b: SECRET, c: SECRET }), {
      count: 1,
      reads: ['a'],
    })
    const { count, reads } = await readSecrets({ a: undefined, b: SECRET, c: SECRET })
    assert.deepEqual([count, reads], [2, ['a', 'b', 'c']])
    assert.deepEqual((await readSecrets({ a: SECRET, b: SECRET }, ['a'])).reads, ['b'])
  })

  test('fails on a transient error, but skips unreadable stopped nodes and damaged files', async () => {
    const busy = new DockerError('timeout', 'no answer in time', { retryable: true })
    await assert.rejects(readSecrets({ a: busy, b: SECRET }), /no answer/)
    const broken = new DockerError('server', 'read a file', { retryable: true })
    await assert.rejects(readSecrets({ a: broken }), /read a file/)
    assert.equal((await readSecrets({ a: broken }, ['a'])).count, 0)
    assert.equal((await readSecrets({ a: '{', b: SECRET })).count, 1)
  })
})
