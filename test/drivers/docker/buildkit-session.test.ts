import assert from 'node:assert/strict'
import { connect } from 'node:http2'
import { duplexPair, Readable } from 'node:stream'
import { describe, type TestContext, test } from 'node:test'
import { createFileSync, type FolderEntry } from '../../../src/drivers/docker/buildkit/file-sync.ts'
import { callGrpc, GRPC_STATUS } from '../../../src/drivers/docker/buildkit/grpc.ts'
import { writeBytes, writeNumber } from '../../../src/drivers/docker/buildkit/protobuf.ts'
import { openSession } from '../../../src/drivers/docker/buildkit/session.ts'
import { collect, toChunks } from './fake-engine.ts'

const NOT_FOUND = { status: GRPC_STATUS.notFound }
const LOGINS: Record<string, object> = {
  'registry.test/any': { username: 'ann', password: 'the password' },
  any: { identitytoken: 'for Docker Hub' },
}

/** Returns a function that calls a method of a session, as BuildKit does. */
const startSession = async (t: TestContext) => {
  const [socket, engineSide] = duplexPair()
  const forImage = async (ref: string) => LOGINS[ref]
  const session = await openSession({ upgrade: async () => ({ socket }) } as never, {
    operation: 'build',
    context: Readable.from([]),
    onSent: () => {},
    logins: { forImage } as never,
    secrets: new Map([['npm', Buffer.from('the secret')]]),
    sshAgents: new Map([['default', 'unused.sock']]),
    signal: undefined,
  })
  const client = connect('http://session', { createConnection: () => engineSide })
  t.after(() => {
    client.destroy()
    session?.close()
  })
  return async (method: string, id: string) =>
    (await collect(callGrpc(client, method, writeBytes(1, id)))).join('')
}

describe('a build gets from this machine', () => {
  test('only the secrets and ssh agents that it was given', async (t) => {
    const call = await startSession(t)
    const getSecret = (id: string) => call('/moby.buildkit.secrets.v1.Secrets/GetSecret', id)
    const checkAgent = (id: string) => call('/moby.sshforward.v1.SSH/CheckAgent', id)
    assert.match(await getSecret('npm'), /the secret/)
    await assert.rejects(getSecret('other'), NOT_FOUND)
    await checkAgent('')
    await assert.rejects(checkAgent('other'), NOT_FOUND)
    await assert.rejects(call('/other/Method', ''), { status: GRPC_STATUS.unimplemented })
  })

  test('a login only for its own registry', async (t) => {
    const call = await startSession(t)
    const getLogin = (host: string) => call('/moby.filesync.v1.Auth/Credentials', host)
    assert.match(await getLogin('registry.test'), /the password/)
    assert.match(await getLogin('registry-1.docker.io'), /for Docker Hub/)
    assert.equal(await getLogin('other.test'), '')
  })

  test('only the files of a shared folder, and not what a link points to', async () => {
    const common = { mode: 0o644, mtime: new Date(0) }
    const entries: FolderEntry[] = [
      { ...common, path: 'a', type: 'file', size: 7, read: () => [Buffer.from('content')] },
      { ...common, path: 'b', type: 'symlink', target: '../outside' },
    ]
    const sync = createFileSync({ context: () => entries }, () => {})
    const read = async (folder: string, entry: number, packetType = 1) => {
      const messages = toChunks(Buffer.concat([writeNumber(1, packetType), writeNumber(3, entry)]))
      const metadata = (key: string) => (key === 'dir-name' ? [folder] : [])
      return (await collect(sync({ messages, metadata }))).join('')
    }
    assert.match(await read('context', 0), /content/)
    for (const folder of ['other', 'constructor']) await assert.rejects(read(folder, 0), NOT_FOUND)
    for (const entry of [1, 2]) await assert.rejects(read('context', entry), /invalid request/)
    await assert.rejects(read('context', 0, 2), /invalid request/)
  })
})
