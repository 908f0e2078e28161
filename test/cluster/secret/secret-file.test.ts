import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { newSecret, toKeyEpochs } from '../../../src/cluster/secret/secret.ts'
import {
  backUpDamagedSecret,
  parseSecret,
  readSecret,
  saveSecret,
} from '../../../src/cluster/secret/secret-file.ts'

describe("a node's state", () => {
  let dir: string
  before(async () => {
    dir = join(await mkdtemp(join(tmpdir(), 'sn-state-')), 'state')
  })
  after(() => rm(join(dir, '..'), { recursive: true }))

  test('is empty at first, and then gives back the secret, readable by its owner only', async () => {
    assert.equal(await readSecret(dir), undefined)
    const secret = { ...newSecret(), cluster: 'default' }
    await saveSecret(secret, dir)
    assert.deepEqual(await readSecret(dir), secret)
    assert.equal((await stat(join(dir, 'secret.json'))).mode & 0o777, 0o600)
    assert.equal((await stat(dir)).mode & 0o777, 0o700)
  })

  test('holds all epochs of the gossip key, and one alone when it is of before there were several', async () => {
    const secret = { ...newSecret(), ...toKeyEpochs(4, [3]), cluster: 'default' }
    await saveSecret(secret, dir)
    assert.deepEqual(await readSecret(dir), secret)
    const { secret: bytes, cluster } = secret
    const old = JSON.stringify({ cluster, secret: bytes.toString('base64'), epoch: 4 })
    assert.deepEqual(parseSecret(old, 'here'), { cluster, secret: bytes, epoch: 4, epochs: [4] })
    for (const wrong of [{ epoch: -1 }, { epoch: 1e9 }, { epochs: ['0'] }, { epochs: 3 }]) {
      const text = JSON.stringify({ ...JSON.parse(old), ...wrong })
      assert.throws(() => parseSecret(text, 'here'), { code: 'state' })
    }
  })

  test('that is damaged is an error which does not show the secret', async () => {
    await writeFile(join(dir, 'secret.json'), '{"cluster":"default","secret":"c2VjcmV0')
    await assert.rejects(readSecret(dir), (error: Error) => !error.message.includes('c2VjcmV0'))
  })

  test('that is damaged can be set aside, and is not lost when another one takes its place', async () => {
    await writeFile(join(dir, 'secret.json'), 'half a sec')
    await backUpDamagedSecret(dir)
    await backUpDamagedSecret(dir)
    assert.equal(await readSecret(dir), undefined)
    assert.equal(await readFile(join(dir, 'secret.json.damaged'), 'utf8'), 'half a sec')
  })
})
