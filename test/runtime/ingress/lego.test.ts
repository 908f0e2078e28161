// @test tier=slow needs=docker,pebble
import assert from 'node:assert/strict'
import { createPrivateKey } from 'node:crypto'
import { text } from 'node:stream/consumers'
import { after, afterEach, before, describe, test } from 'node:test'
import { findEngineHost } from '../../../scripts/setup/engine-socket.ts'
import { checkChain } from '../../../src/drivers/acme/chain.ts'
import { connectAcme } from '../../../src/drivers/acme/client.ts'
import { connectDocker, type Docker } from '../../../src/drivers/docker/client.ts'
import { createKeyPem } from '../../../src/lib/jws.ts'
import { createCsr } from '../../../src/lib/x509.ts'
import { startAttachedHelper } from '../../../src/runtime/attached-helper.ts'
import { LEGO_COMMAND, orderWithLego, toLegoInput } from '../../../src/runtime/ingress/lego.ts'
import { docker as cli } from '../../support/docker.ts'
import { untilEqual, untilMatch } from '../../support/eventually.ts'
import { buildLego, DNS_TOKEN, LEGO_STAND_IN, pebbleDns } from '../../support/lego.ts'
import { type Pebble, startPebble } from '../../support/pebble.ts'
import { startSplitDns } from '../../support/split-dns.ts'

const HELPER_LABEL = 'io.serfnode.helper=lego'

describe('an order through lego', () => {
  let docker: Docker
  const [accountKey, key] = [createKeyPem(), createKeyPem()]
  const { signal } = new AbortController()
  let pebble: Pebble

  const toOrder = (variables: Record<string, string> = {}, name = '*.shop.test') => ({
    docker,
    signal,
    directory: pebble.directory,
    ca: pebble.ca,
    dns: pebbleDns(pebble, variables),
    accountKey: createPrivateKey(accountKey),
    csr: createCsr(createPrivateKey(key), name),
  })
  const listContainers = () => cli('ps', '-aq', '--filter', `ancestor=${LEGO_STAND_IN}`)
  const untilHanging = () =>
    untilMatch(async () => cli('top', await listContainers()), /sleep 3600/)

  before(async () => {
    const socketPath = (await findEngineHost(process.env)).replace('unix://', '')
    docker = connectDocker({ socketPath, timeoutMs: 30_000 })
    await buildLego()
    const route = await cli('run', '--rm', '--entrypoint', 'ip', LEGO_STAND_IN, 'route')
    pebble = await startPebble({ address: /via (\S+)/.exec(route)?.[1] ?? assert.fail(route) })
    await (await connectAcme({ ...pebble, signal })).openAccount(accountKey)
  })
  afterEach(() => untilEqual(listContainers, ''))
  after(() => pebble?.close())

  for (const name of ['*.shop.test', `${'a'.repeat(60)}.shop.test`]) {
    test(`gets a certificate for the key of its request: ${name}`, async () => {
      const chain = await orderWithLego(toOrder({}, name))
      assert.match(checkChain(chain, { name, key, nowMs: Date.now() }), /END.*BEGIN/s)
    })
  }

  test('needs resolvers beside an inner zone of the same name, and says so', async (t) => {
    const { inner, outer } = await startSplitDns(t, pebble)
    const createContainer: Docker['createContainer'] = (name, config) =>
      docker.createContainer(name, {
        ...config,
        HostConfig: { ...config.HostConfig, Dns: [inner] },
      })
    const order = {
      ...toOrder({ TEST_RESOLVER: '', EXEC_PROPAGATION_TIMEOUT: '5' }),
      docker: { ...docker, createContainer },
    }
    await assert.rejects(orderWithLego(order), {
      message: /ns\.inner\.test.*; if .* set x-serfnode\.acme_dns\.resolvers to a public resolver$/,
    })
    const chain = await orderWithLego({ ...order, dns: { ...order.dns, resolvers: [outer] } })
    checkChain(chain, { name: '*.shop.test', key, nowMs: Date.now() })
  })

  test('opens no account for a key that the authority does not know', async () => {
    const order = { ...toOrder(), accountKey: createPrivateKey(key) }
    await assert.rejects(orderWithLego(order), /accountDoesNotExist/)
  })

  test("names the provider's failure without the credentials that it quotes", async () => {
    const order = toOrder({ HTTPREQ_ENDPOINT: 'http://127.0.0.1:1/hunter2' })
    await assert.rejects(orderWithLego({ ...order, dns: { ...order.dns, provider: 'httpreq' } }), {
      code: 'failed',
      message: /^DNS-01 with httpreq: \[\*\.shop\.test\].*"\$HTTPREQ_ENDPOINT\/present".*refused$/,
    })
  })

  test('says what to do if its image cannot be pulled', async () => {
    const offline = { ...docker, pullImage: () => Promise.reject(new Error('no registry')) }
    const dns = { ...pebbleDns(pebble), image: 'sntest-no-lego' }
    await assert.rejects(orderWithLego({ ...toOrder(), docker: offline, dns }), {
      code: 'image',
      message: /sntest-no-lego; load it on each host/,
    })
  })

  test('ends at its deadline, and removes a container that a crash has left unstarted', async () => {
    await cli('create', '--label', HELPER_LABEL, LEGO_STAND_IN)
    await assert.rejects(orderWithLego({ ...toOrder({ TEST_HANGS: '1' }), timeoutMs: 4_000 }), {
      code: 'timeout',
    })
    await assert.rejects(orderWithLego({ ...toOrder(), timeoutMs: 1 }), { code: 'timeout' })
  })

  test('shows the engine no secret, and ends with the connection of its agent', async () => {
    const crash = new AbortController()
    const dead = { ...docker, removeContainer: () => Promise.reject(new Error('it is dead')) }
    const order = { ...toOrder({ TEST_HANGS: '1' }), docker: dead, signal: crash.signal }
    const ended = assert.rejects(orderWithLego(order))
    const shown = `${await untilHanging()}${await cli('inspect', await listContainers())}`
    crash.abort()
    await ended
    for (const secret of [DNS_TOKEN, 'PRIVATE KEY']) assert.equal(shown.includes(secret), false)
    assert.match(shown, /"ReadonlyRootfs": true/)
  })

  test('ends by itself while its agent is frozen', async () => {
    const host = { NetworkMode: 'bridge' }
    const spec = { purpose: 'lego', image: LEGO_STAND_IN, command: LEGO_COMMAND, host }
    const { input, output, close } = await startAttachedHelper(docker, spec, signal)
    input.write(toLegoInput(toOrder({ TEST_HANGS: '1' }), 0))
    assert.match(await text(output).finally(close), /exited with code 137/)
  })
})
