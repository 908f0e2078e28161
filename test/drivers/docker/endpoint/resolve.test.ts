import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { formatEngineAddress } from '../../../../src/drivers/docker/endpoint/address.ts'
import {
  type EngineChoice,
  listEngines,
  resolveEngine,
} from '../../../../src/drivers/docker/endpoint/resolve.ts'

describe('the engine that is meant', () => {
  let home: string
  const hash = (name: string) => createHash('sha256').update(name).digest('hex')
  const put = async (path: string, value: unknown) => {
    const file = join(home, '.docker', path)
    await mkdir(dirname(file), { recursive: true })
    await writeFile(file, typeof value === 'string' ? value : JSON.stringify(value))
  }
  const context = (name: string, Host: string, more: object = {}) =>
    put(`contexts/meta/${hash(name)}/meta.json`, {
      Name: name,
      Metadata: { Description: `it is ${name}` },
      Endpoints: { docker: { Host, SkipTLSVerify: false, ...more } },
    })
  const machine = (name: string, Driver: object) =>
    put(`machine/machines/${name}/config.json`, { Driver, DriverName: 'generic' })

  before(async () => {
    home = await mkdtemp(join(tmpdir(), 'sntest-'))
    await context('far', 'ssh://ops@h1')
    await context('secure', 'tcp://h2:2376')
    await put(`contexts/tls/${hash('secure')}/docker/ca.pem`, 'x')
    await context('unchecked', 'tcp://h3:2376', { SkipTLSVerify: true })
    await machine('old', { IPAddress: '192.168.99.100' })
    for (const name of ['ca', 'cert', 'key']) await put(`machine/machines/old/${name}.pem`, 'x')
    await machine('far', { IPAddress: '192.168.99.101' })
  })
  after(() => rm(home, { recursive: true }))

  const meant = async (choice: EngineChoice, env: NodeJS.ProcessEnv = {}) => {
    const { name, address } = await resolveEngine(choice, { HOME: home, ...env }, () => '/usual')
    return `${name} ${formatEngineAddress(address)}`
  }

  test('is that of a flag, then of DOCKER_HOST, then of DOCKER_CONTEXT, then the chosen context', async () => {
    const env = { DOCKER_HOST: 'tcp://h9', DOCKER_CONTEXT: 'far' }
    assert.equal(await meant({ context: 'secure' }, env), 'secure tcp://h2:2376')
    assert.equal(await meant({ host: 'ssh://h8' }, env), 'default ssh://h8')
    assert.equal(await meant({}, env), 'default tcp://h9:2375')
    assert.equal(await meant({}, { DOCKER_CONTEXT: 'far' }), 'far ssh://ops@h1')
    assert.equal(await meant({}), 'default unix:///usual')
    await put('config.json', { currentContext: 'far' })
    assert.equal(await meant({}), 'far ssh://ops@h1')
    assert.equal(await meant({}, { DOCKER_CONTEXT: 'default' }), 'default unix:///usual')
    await rm(join(home, '.docker/config.json'))
  })

  test('is asked for by TLS where a context, a machine or the environment has certificates', async () => {
    const tlsOf = async (choice: EngineChoice, env: NodeJS.ProcessEnv = {}) => {
      const { address } = await resolveEngine(choice, { HOME: home, ...env }, () => '/usual')
      return address.type === 'tcp' ? address.tls : undefined
    }
    const folder = join(home, '.docker/machine/machines/old')
    const files = { ca: `${folder}/ca.pem`, cert: `${folder}/cert.pem`, key: `${folder}/key.pem` }
    assert.deepEqual(await tlsOf({ context: 'old' }), { ...files, verify: true })
    assert.equal((await tlsOf({ context: 'secure' }))?.verify, true)
    assert.deepEqual(await tlsOf({ context: 'unchecked' }), { verify: false })
    const host = { host: 'tcp://h1:2376' }
    assert.equal(await tlsOf(host), undefined)
    const env = { DOCKER_TLS_VERIFY: '1', DOCKER_CERT_PATH: folder }
    assert.deepEqual(await tlsOf(host, env), { ...files, verify: true })
    assert.equal(await meant({}, env), 'default tcp://localhost:2376')
    assert.equal(await meant({ host: 'unix:///x' }, env), 'default unix:///x')
    await assert.rejects(meant(host, { DOCKER_TLS_VERIFY: '1' }), /there is no .*ca\.pem/)
  })

  test('is refused when two are named, or none is known by that name', async () => {
    await assert.rejects(meant({ host: 'ssh://h1', context: 'far' }), { code: 'bad-address' })
    for (const context of ['nope', '../machines/old', '']) {
      await assert.rejects(meant({ context }), /there is no context/, context)
    }
  })

  test('is one of a list in which a damaged one hides no other', async () => {
    await put('contexts/meta/0000/meta.json', '{"Name": "cut')
    await machine('never-up', {})
    const { found, problems } = await listEngines({ HOME: home })
    assert.deepEqual(
      found.map(({ name, address }) => `${name} ${formatEngineAddress(address)}`),
      [
        'far ssh://ops@h1',
        'secure tcp://h2:2376',
        'unchecked tcp://h3:2376',
        'old tcp://192.168.99.100:2376',
      ],
    )
    assert.equal(problems.length, 2)
    assert.match(String(problems), /0000\/meta\.json.*never-up\/config\.json/s)
  })
})
