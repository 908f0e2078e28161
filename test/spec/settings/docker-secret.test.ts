import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { loadSettings } from '../../../src/spec/node-file/load-settings.ts'

const SECRET = '/run/secrets/serfnode_token'
const token = (letter: string): string =>
  `SN1-0123456789abcdef-${letter.repeat(43)}-10.0.0.1:7946-01234567`

const load = async (env: Record<string, string>, files: Record<string, string>) => {
  const read: string[] = []
  const { settings } = await loadSettings({
    env,
    readFile: async (path) => {
      read.push(path)
      return files[path] ?? ''
    },
    isFile: async (path) => path in files,
  })
  return { token: settings.token, peers: settings.peers, read }
}

describe('a Docker secret named serfnode_token', () => {
  test('is read as the token file without any variable', async () => {
    const result = await load({}, { [SECRET]: `${token('a')}\n` })
    assert.equal(result.token, token('a'))
    assert.deepEqual(result.read, [SECRET])
  })

  test('is ignored if another token is set or encryption is off', async () => {
    const files = { [SECRET]: token('a'), '/own': token('b') }
    assert.equal((await load({ SERFNODE_TOKEN: token('c') }, files)).token, token('c'))
    assert.equal((await load({ SERFNODE_TOKEN_FILE: '/own' }, files)).token, token('b'))
    assert.equal((await load({ PEER: token('d') }, files)).token, undefined)
    assert.equal((await load({ SERFNODE_INSECURE: '1' }, files)).token, undefined)
    assert.equal((await load({}, {})).token, undefined)
  })

  test('is reported by path, without its content, if it contains no token', async () => {
    await assert.rejects(load({}, { [SECRET]: 'hunter2' }), (error: Error) => {
      assert.match(error.message, /\/run\/secrets\/serfnode_token contains no token/)
      assert.doesNotMatch(error.message, /hunter2/)
      return true
    })
  })
})
