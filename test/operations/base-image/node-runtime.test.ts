import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { ROOT } from '../../../scripts/setup/paths.ts'
import { hasIntegrity, readNodePin } from '../../../src/operations/base-image/node-runtime.ts'

describe('the Node.js runtime', () => {
  test('is pinned for both architectures', async () => {
    const { version, integrity } = await readNodePin(ROOT)
    assert.match(version, /^24\.\d+\.\d+$/)
    for (const arch of ['x64', 'arm64'] as const) assert.match(integrity[arch], /^sha512-.{86}==$/)
    assert.notEqual(integrity.x64, integrity.arm64)
  })

  test('is rejected if its package does not match the pinned hash', () => {
    // printf serfnode | openssl dgst -sha512 -binary | base64
    const integrity =
      'sha512-fxIWhqnSFQ5OPnlhFpCKsuzd7pKyAc8jrEnzmFcBL2232/u7SusdJWwMLwQYoagUc7vyWNfOzgviiwUyJ6tAoQ=='
    assert.equal(hasIntegrity(Buffer.from('serfnode'), integrity), true)
    assert.equal(hasIntegrity(Buffer.from('serfnodf'), integrity), false)
  })
})
