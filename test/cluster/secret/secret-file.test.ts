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
import { listDamagedFiles } from '../../../src/lib/state-file.ts'

describe('the secret file', () => {
  let dir: string
  before(async () => {
    dir = join(await mkdtemp(join(tmpdir(), 'sn-state-')), 'state')
  })
  after(() => rm(join(dir, '..'), { recursive: true }))

  test('is absent at first, returns what was saved, and is readable only by its owner', async () => {
    assert.equal(await readSecret(dir), undefined)
    const secret = { ...newSecret(), cluster: 'default' }
    await saveSecret(secret, dir)
    assert.deepEqual(await readSecret(dir), secret)
    assert.equal((await stat(join(dir, 'secret.json'))).mode & 0o777, 0o600)
    assert.equal((await stat(dir)).mode & 0o777, 0o700)
  })

  test('holds all key epochs, or only one in the older format', async () => {
    const secret = { ...newSecret(), ...toKeyEpochs(4, [3]), cluster: 'default' }
    await saveSecret(secret, dir)
    assert.deepEqual(await readSecret(dir), secret)
    const { secret: bytes, cluster } = secret
    const old = JSON.stringify({ cluster, secret: bytes.toString('base64'), epoch: 4 })
    assert.deepEqual(parseSecret(old, 'here'), { cluster, secret: bytes, epoch: 4, epochs: [4] })
    for (const invalid of [{ epoch: -1 }, { epoch: 1e9 }, { epochs: ['0'] }, { epochs: 3 }]) {
      const text = JSON.stringify({ ...JSON.parse(old), ...invalid })
      assert.throws(() => parseSecret(text, 'here'), { code: 'state' })
    }
  })

  test('causes an error that does not quote the secret if it is damaged', async () => {
    await writeFile(join(dir, 'secret.json'), '{"cluster":"default","secret":"c2VjcmV0')
    await assert.rejects(readSecret(dir), (error: Error) => !error.message.includes('c2VjcmV0'))
  })

  test('is backed up if it is damaged, and a second backup does not lose the first', async () => {
    await writeFile(join(dir, 'secret.json'), 'half a sec')
    await backUpDamagedSecret(dir)
    await backUpDamagedSecret(dir)
    assert.equal(await readSecret(dir), undefined)
    const copies = await listDamagedFiles(dir)
    assert.deepEqual(await Promise.all(copies.map(({ copy }) => readFile(copy, 'utf8'))), [
      'half a sec',
    ])
  })
})
