// @test tier=fast needs=pebble
import assert from 'node:assert/strict'
import { createPrivateKey } from 'node:crypto'
import { after, before, describe, type TestContext, test } from 'node:test'
import { createHostKeyReplacement } from '../../../src/agent/host/certificates/host-key-replacement.ts'
import type { PersistedTable } from '../../../src/cluster/store/table-file.ts'
import { connectAcme } from '../../../src/drivers/acme/client.ts'
import { orderCertificate } from '../../../src/drivers/acme/order.ts'
import { retireKey } from '../../../src/drivers/acme/retire-key.ts'
import { createKeyPem } from '../../../src/lib/jws.ts'
import { createCsr } from '../../../src/lib/x509.ts'
import { createMemoryTable, runHost, signalOf } from '../../host/fixtures.ts'
import { untilEqual, untilMatch } from '../../support/eventually.ts'
import { type Pebble, startPebble } from '../../support/pebble.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { NAME, NEW, putCertificate, putOldAccount, readAccountKey } from './fixtures.ts'

describe('a host whose secret was replaced while its project is down, at Pebble', () => {
  const { view } = runHost()
  let pebble: Pebble
  before(async () => {
    pebble = await startPebble({ env: { PEBBLE_VA_ALWAYS_VALID: '1' } })
  })
  after(() => pebble?.close())

  const setUp = async (t: TestContext) => {
    const [table, oldKey, key] = [createMemoryTable(), createKeyPem(), createKeyPem()]
    const client = await connectAcme({ ...pebble, signal: signalOf(t) })
    const account = await client.openAccount(oldKey)
    const csr = createCsr(createPrivateKey(key), NAME)
    const chain = await orderCertificate(client, account, { name: NAME, csr })
    table.put('setting/acme_directory', pebble.directory)
    table.put('setting/acme_ca', pebble.ca)
    putOldAccount(table, oldKey)
    putCertificate(table, 'old', { issuer: pebble.directory, chain, key })
    const findAccount = async (pem: string) => (await client.findAccount(pem))?.kid
    return { table, client, findAccount, kid: account.kid, oldKey, chain }
  }

  /** Returns a function that makes a pass, and tells what is pending. */
  const start = (t: TestContext, table: PersistedTable) => {
    const context = { self: 'h1', table, log: recordingLogger(), signal: signalOf(t) }
    const policy = createHostKeyReplacement({
      ...context,
      secret: () => NEW,
      now: () => 0,
      wake() {},
    })
    return (): string => {
      policy.update(view)
      return policy
        .describe(view)
        .pending.map(({ step, failure }) => `${step}: ${failure}`)
        .join('\n')
    }
  }

  test('keeps the account under a new key and revokes, also if it crashes before it can note that', async (t) => {
    const { table, findAccount, kid, oldKey, chain } = await setUp(t)
    let onDisk: PersistedTable | undefined
    const save = async (): Promise<void> => {
      onDisk ??= createMemoryTable(table.all())
    }
    await untilEqual(start(t, { ...table, save }), '')
    assert.equal(await pebble.isRevoked(chain), true)
    assert.equal(await findAccount(oldKey), undefined)
    await untilEqual(start(t, onDisk!), '')
    assert.equal(await findAccount(readAccountKey(onDisk!)), kid)
  })

  test('gives up no key while it cannot save the new one, and says so', async (t) => {
    const { table, findAccount, kid, oldKey, chain } = await setUp(t)
    const save = () => Promise.reject(new Error('no space'))
    await untilMatch(start(t, { ...table, save }), /^change the key.*no space\nrevoke.*no space$/)
    assert.deepEqual([await findAccount(oldKey), await pebble.isRevoked(chain)], [kid, false])
  })

  test('deactivates the old account if the new key has another', async (t) => {
    const { client, findAccount, oldKey } = await setUp(t)
    const newKey = createKeyPem()
    const { kid } = await client.openAccount(newKey)
    await retireKey(client, oldKey, newKey)
    await retireKey(client, oldKey, newKey)
    await assert.rejects(findAccount(oldKey), /deactivated/)
    assert.equal(await findAccount(newKey), kid)
  })
})
