// @test tier=fast needs=serf

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { SerfConnection } from '../../../src/drivers/serf/client.ts'
import { connectSerf } from '../../support/connect-serf.ts'
import { startSerf } from '../../support/serf.ts'

const key = (byte: number) => Buffer.alloc(32, byte).toString('base64')

test('two encrypted serfs rotate their key: install, use, remove', async () => {
  await using first = await startSerf({ encryptKey: key(1) })
  await using second = await startSerf({ encryptKey: key(1) })
  using serf = await connectSerf({ port: first.rpcPort })
  await serf.join([second.address])

  assert.deepEqual(await listKeys(serf), { [key(1)]: 2 })
  const installed = await serf.installKey(key(2))
  assert.deepEqual(
    { ...installed, messages: { ...installed.messages }, keys: { ...installed.keys } },
    { messages: {}, keys: {}, numNodes: 2, numErr: 0, numResp: 2 },
  )
  assert.deepEqual(await listKeys(serf), { [key(1)]: 2, [key(2)]: 2 })

  const inUse = serf.removeKey(key(1))
  await assert.rejects(inUse, { code: 'refused', message: /2\/2 nodes reported failure/ })
  await serf.useKey(key(2))
  await serf.removeKey(key(1))
  assert.deepEqual(await listKeys(serf), { [key(2)]: 2 })
})

test('a serf refuses invalid keys, and the error does not contain them', async () => {
  await using agent = await startSerf({ encryptKey: key(1) })
  using serf = await connectSerf({ port: agent.rpcPort })
  await assert.rejects(serf.installKey('not base64!'), {
    code: 'refused',
    message: /illegal base64/,
  })
  const short = Buffer.alloc(5, 7).toString('base64')
  await assert.rejects(serf.installKey(short), (error: Error & { facts: unknown }) => {
    assert.ok(!JSON.stringify([error.message, error.facts]).includes(short))
    return true
  })
  await assert.rejects(serf.useKey(key(9)), { code: 'refused' })
  assert.deepEqual(await listKeys(serf), { [key(1)]: 1 })
})

const listKeys = async (serf: SerfConnection) => ({ ...(await serf.listKeys()).keys })
