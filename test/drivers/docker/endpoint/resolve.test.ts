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

describe('the engine to use', () => {
  let home: string
  const hash = (name: string) => createHash('sha256').update(name).digest('hex')
  const writeConfig = async (path: string, value: unknown) => {
    const file = join(home, '.docker', path)
    await mkdir(dirname(file), { recursive: true })
    await writeFile(file, typeof value === 'string' ? value : JSON.stringify(value))
  }
  const context = (name: string, Host: string, overrides: object = {}) =>
    writeConfig(`contexts/meta/${hash(name)}/meta.json`, {
      Name: name,
      Metadata: { Description: `it is ${name}` },
      Endpoints: { docker: { Host, SkipTLSVerify: false, ...overrides } },
    })
  const machine = (name: string, Driver: object) =>
    writeConfig(`machine/machines/${name}/config.json`, { Driver, DriverName: 'generic' })

  before(async () => {
    home = await mkdtemp(join(tmpdir(), 'sntest-'))
    await context('far', 'ssh://ops@h1')
    await context('secure', 'tcp://h2:2376')
    await writeConfig(`contexts/tls/${hash('secure')}/docker/ca.pem`, 'x')
    await context('unchecked', 'tcp://h3:2376', { SkipTLSVerify: true })
    await machine('old', { IPAddress: '192.168.99.100' })
    for (const name of ['ca', 'cert', 'key'])
      await writeConfig(`machine/machines/old/${name}.pem`, 'x')
    await machine('far', { IPAddress: '192.168.99.101' })
  })
  after(() => rm(home, { recursive: true }))

  const resolve = async (choice: EngineChoice, env: NodeJS.ProcessEnv = {}) => {
    const { name, address } = await resolveEngine(choice, { HOME: home, ...env }, () => '/usual')
    return `${name} ${formatEngineAddress(address)}`
  }

  test('comes from a flag, then DOCKER_HOST, then DOCKER_CONTEXT, then the current context', async () => {
    const env = { DOCKER_HOST: 'tcp://h9', DOCKER_CONTEXT: 'far' }
    assert.equal(await resolve({ context: 'secure' }, env), 'secure tcp://h2:2376')
    assert.equal(await resolve({ host: 'ssh://h8' }, env), 'default ssh://h8')
    assert.equal(await resolve({}, env), 'default tcp://h9:2375')
    assert.equal(await resolve({}, { DOCKER_CONTEXT: 'far' }), 'far ssh://ops@h1')
    assert.equal(await resolve({}), 'default unix:///usual')
    await writeConfig('config.json', { currentContext: 'far' })
    assert.equal(await resolve({}), 'far ssh://ops@h1')
    assert.equal(await resolve({}, { DOCKER_CONTEXT: 'default' }), 'default unix:///usual')
    await rm(join(home, '.docker/config.json'))
  })

  test('is reached with TLS if a context, a machine or the environment has certificates', async () => {
    const resolveTls = async (choice: EngineChoice, env: NodeJS.ProcessEnv = {}) => {
      const { address } = await resolveEngine(choice, { HOME: home, ...env }, () => '/usual')
      return address.type === 'tcp' ? address.tls : undefined
    }
    const folder = join(home, '.docker/machine/machines/old')
    const files = { ca: `${folder}/ca.pem`, cert: `${folder}/cert.pem`, key: `${folder}/key.pem` }
    assert.deepEqual(await resolveTls({ context: 'old' }), { ...files, verify: true })
    assert.equal((await resolveTls({ context: 'secure' }))?.verify, true)
    assert.deepEqual(await resolveTls({ context: 'unchecked' }), { verify: false })
    const host = { host: 'tcp://h1:2376' }
    assert.equal(await resolveTls(host), undefined)
    const env = { DOCKER_TLS_VERIFY: '1', DOCKER_CERT_PATH: folder }
    assert.deepEqual(await resolveTls(host, env), { ...files, verify: true })
    assert.equal(await resolve({}, env), 'default tcp://localhost:2376')
    assert.equal(await resolve({ host: 'unix:///x' }, env), 'default unix:///x')
    await assert.rejects(resolve(host, { DOCKER_TLS_VERIFY: '1' }), /there is no .*ca\.pem/)
  })

  test('is refused if two are named, or the name is unknown', async () => {
    await assert.rejects(resolve({ host: 'ssh://h1', context: 'far' }), { code: 'bad-address' })
    for (const context of ['nope', '../machines/old', '']) {
      await assert.rejects(resolve({ context }), /there is no context/, context)
    }
  })

  test('is listed even if other entries are damaged', async () => {
    await writeConfig('contexts/meta/0000/meta.json', '{"Name": "cut')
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
