import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createPeerChannel } from '../../src/agent/cluster/peer-channel.ts'
import { type SecretState, switchSecret } from '../../src/cluster/secret/replace/secret-state.ts'
import { newSecret } from '../../src/cluster/secret/secret.ts'
import { openPeerAccess } from '../../src/connect/api/peer-access.ts'
import { createFakeNode, startServer } from '../api/server/fake-node.ts'
import { eventually } from '../support/eventually.ts'
import { freePort } from '../support/free-port.ts'
import { recordingLogger } from '../support/recording-logger.ts'

describe('the dashboard', () => {
  test('reaches other nodes again after the secret was replaced', async (t) => {
    const { signal } = t
    const channel = createPeerChannel({
      boot: { id: 'web-1.0000a1' },
      log: recordingLogger(),
      signal,
    })
    let state: SecretState = newSecret()
    channel.useSecret(state)
    const address = { host: '127.0.0.1', port: await freePort() }
    await using _served = await startServer(createFakeNode(), [
      { address, secure: channel.secure, right: 'peer' },
    ])
    const getClient = await openPeerAccess(async () => state.secret)
    const request = { path: '/healthz', timeoutMs: 60_000, maxBytes: 1_000, signal }
    const check = async () => assert.equal((await getClient()?.read(address, request))?.status, 200)
    await eventually(check)

    state = switchSecret(state, newSecret().secret)
    channel.useSecret(state)
    await assert.rejects(check(), { code: 'peer-key' })
    await eventually(check)
    getClient()?.close()
  })
})
