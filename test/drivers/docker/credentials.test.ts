import assert from 'node:assert/strict'
import { chmod, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { connectDocker } from '../../../src/drivers/docker/client.ts'
import { createCredentialStore, registryName } from '../../../src/drivers/docker/credentials.ts'
import { describeError } from '../../../src/lib/errors.ts'
import { chunked, withFakeEngine } from './fake-engine.ts'

const base64 = (text: string): string => Buffer.from(text).toString('base64')

/** Knows `vault.example`, and fails for `broken.example`. */
const HELPER = `#!/bin/sh
if [ "$1" = list ]; then echo '{"vault.example": "ann"}'; exit; fi
read -r registry
case $registry in
  vault.example) echo '{"ServerURL": "vault.example", "Username": "<token>", "Secret": "t0ken"}' ;;
  broken.example) echo 'the vault is locked, the password was hunter2' >&2; exit 1 ;;
  *) echo 'credentials not found in native keychain'; exit 1 ;;
esac
`

describe('the credentials of docker login', () => {
  let folder = ''
  const { PATH } = process.env
  const writeConfig = async (text: string | object): Promise<string> => {
    const file = join(folder, 'config.json')
    await writeFile(file, typeof text === 'string' ? text : JSON.stringify(text))
    return file
  }
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'sntest-logins-'))
    await writeFile(join(folder, 'docker-credential-sntest'), HELPER)
    await chmod(join(folder, 'docker-credential-sntest'), 0o755)
    process.env['PATH'] = [folder, PATH].join(delimiter)
  })
  after(async () => {
    process.env['PATH'] = PATH
    await rm(folder, { recursive: true })
  })

  test('are found by the registry of an image', async () => {
    const hub = 'https://index.docker.io/v1/'
    for (const ref of ['redis', 'ann/app:1', 'docker.io/ann/app'])
      assert.equal(registryName(ref), hub)
    const privateRefs = ['r.example/app', 'localhost/app', 'host:5000/ann/app@sha256:00']
    assert.deepEqual(privateRefs.map(registryName), ['r.example', 'localhost', 'host:5000'])
    const file = await writeConfig({
      auths: {
        [hub]: { auth: base64('ann:a:b') },
        'https://old.example/v2/': { username: 'bob', password: 'x' },
        'token.example': { auth: '', identitytoken: 'T' },
        'empty.example': {},
      },
    })
    const store = createCredentialStore([join(folder, 'none.json'), file])
    assert.deepEqual(await store.forImage('ann/app'), { username: 'ann', password: 'a:b' })
    assert.deepEqual(await store.forImage('old.example/a'), { username: 'bob', password: 'x' })
    assert.deepEqual(await store.forImage('token.example/a'), { identitytoken: 'T' })
    assert.equal(await store.forImage('empty.example/a'), undefined)
    assert.equal(await store.forImage('other.example/a'), undefined)
    assert.equal(Object.keys(await store.all()).length, 3)
  })

  test('come from credential helpers, whose output never appears in an error', async () => {
    const file = await writeConfig({
      credHelpers: { 'broken.example': 'sntest' },
      credsStore: 'sntest',
    })
    const store = createCredentialStore([file])
    assert.deepEqual(await store.forImage('vault.example/a'), { identitytoken: 't0ken' })
    assert.equal(await store.forImage('redis'), undefined)
    assert.deepEqual(await store.all(), { 'vault.example': { identitytoken: 't0ken' } })
    await assert.rejects(store.forImage('broken.example/a'), (error: Error) => {
      assert.match(error.message, /^ask docker-credential-sntest: it exited with code 1$/)
      return true
    })
    const missing = createCredentialStore([await writeConfig({ credsStore: 'nobody' })])
    await assert.rejects(missing.forImage('redis'), /docker-credential-nobody: .* not installed/)
  })

  test('are never quoted when their file is invalid', async () => {
    const file = await writeConfig(`{"auths": {"r": {"auth": "${base64('ann:secret')}"`)
    await assert.rejects(createCredentialStore([file]).forImage('r/a'), (error: Error) => {
      assert.equal(error.message, `read the logins in ${file}: it is not valid JSON`)
      return true
    })
  })

  test('are sent with a pull, and a failure to read them is reported if the pull is denied', async () => {
    const heads: string[] = []
    const respondWith = (text: string) => chunked(`${text}\n`)
    const file = await writeConfig({ auths: { 'r.example': { auth: base64('ann:ÿ?>') } } })
    await withFakeEngine(
      (socket, _, head) => {
        heads.push(head)
        socket.end(`${respondWith('{"status":"a"}')}0\r\n\r\n`)
      },
      async ({ socketPath }) => {
        const docker = connectDocker({ socketPath, logins: createCredentialStore([file]) })
        await docker.pullImage('r.example/app')
        await docker.pullImage('redis')
      },
    )
    const [header] = heads.flatMap((head) => /^x-registry-auth: (.*)$/im.exec(head)?.[1] ?? [])
    const sent = JSON.parse(Buffer.from(header ?? '', 'base64url').toString())
    assert.deepEqual(sent, { username: 'ann', password: 'ÿ?>' })
    assert.doesNotMatch(heads.at(-1) ?? '', /x-registry-auth/i)

    const broken = createCredentialStore([await writeConfig({ credsStore: 'nobody' })])
    await withFakeEngine(
      (socket) => socket.end(respondWith('{"errorDetail": {"message": "pull access denied"}}')),
      async ({ socketPath }) => {
        const docker = connectDocker({ socketPath, logins: broken })
        await assert.rejects(docker.pullImage('ann/app'), (error) => {
          assert.match(describeError(error), /access denied: ask docker-credential-nobody: .* not/)
          return true
        })
      },
    )
  })
})
