import assert from 'node:assert/strict'
import { test } from 'node:test'
import { resolveSeedAddresses } from '../../../src/cluster/join/seed-addresses.ts'
import { newSecret } from '../../../src/cluster/secret/secret.ts'
import { encodeToken } from '../../../src/cluster/secret/token.ts'

test('seed addresses come from PEER and the tokens, except for containers on this engine', async () => {
  const { secret } = newSecret()
  const seeds = [{ address: '10.0.0.7:7946' }, { address: '10.0.0.8:7950', peer_port: 7951 }]
  const token = encodeToken({ secret, epoch: 0, seeds })
  const names: string[] = []
  const isLocalContainer = async (name: string): Promise<boolean> => {
    names.push(name)
    return name === 'db'
  }
  const peers = [
    { type: 'address' as const, host: '10.0.0.6', port: 7946 },
    { type: 'address' as const, host: 'db', port: 7946 },
    { type: 'address' as const, host: 'localhost', port: 7946 },
    { type: 'token' as const, token },
  ]
  const addresses = await resolveSeedAddresses({ peers }, isLocalContainer)
  assert.deepEqual(
    addresses.filter((address) => address !== '::1'),
    ['10.0.0.6', '127.0.0.1', '10.0.0.7', '10.0.0.8'],
  )
  assert.deepEqual(names, ['db', 'localhost'])
  assert.deepEqual(await resolveSeedAddresses({ peers: [], token }, isLocalContainer), [
    '10.0.0.7',
    '10.0.0.8',
  ])
})
