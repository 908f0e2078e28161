// Pebble has no replicas that lag, so this authority follows a script.
import assert from 'node:assert/strict'
import { createPrivateKey } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { describe, type TestContext, test } from 'node:test'
import { connectAcme } from '../../../src/drivers/acme/client.ts'
import { AcmeError } from '../../../src/drivers/acme/errors.ts'
import { orderCertificate } from '../../../src/drivers/acme/order.ts'
import { findTargets } from '../../../src/drivers/acme/targets.ts'
import { createKeyPem } from '../../../src/lib/jws.ts'
import { createAuthorityPem, createLeafPem } from '../../../src/lib/x509.ts'

/** The state of a resource, a problem as `STATUS TYPE [RETRY-AFTER]`, `reset`, or a whole body. */
type Answer = string | object
type Script = Record<string, Answer[]>

const PROMPT: Script = {
  new: ['pending'],
  authz: ['pending', 'valid'],
  challenge: ['processing'],
  order: ['ready'],
  finalize: ['valid'],
  certificate: ['the chain'],
}

/** Each path gives its answers in turn, and then repeats the last. */
const openAuthority = async (t: TestContext, changes: Script) => {
  const [script, asked] = [{ ...PROMPT, ...changes }, [] as string[]]
  const count = (path: string): number => asked.filter((each) => each === path).length
  const [root, key] = [createPrivateKey(createKeyPem()), createKeyPem()]
  const validity = { notBeforeMs: Date.UTC(2020, 0), notAfterMs: Date.UTC(2049, 0) }
  const cert = createLeafPem(createPrivateKey(key), 'localhost', root, validity)
  const toBody = (status: string) => ({
    status,
    authorizations: [`${base}/authz`],
    challenges: [{ type: 'http-01', url: `${base}/challenge`, status }],
    finalize: `${base}/finalize`,
    ...(status === 'valid' && { certificate: `${base}/certificate` }),
  })
  const server = createServer({ key, cert }, ({ url = '', socket }, response) => {
    const path = url.slice(1)
    const directory = { newNonce: base, newAccount: base, newOrder: `${base}/new` }
    const answer = script[path]?.[count(path)] ?? script[path]?.at(-1) ?? directory
    asked.push(path)
    response.setHeader('replay-nonce', 'n').setHeader('location', `${base}/order`)
    if (typeof answer !== 'string') return response.end(JSON.stringify(answer))
    if (answer === 'reset') return socket.destroy()
    const [, status, type, seconds] = /^(\d+) (\w+) ?(\d+)?$/.exec(answer) ?? []
    if (seconds) response.setHeader('retry-after', seconds)
    if (status) return response.writeHead(Number(status)).end(JSON.stringify({ type }))
    return response.end(path === 'certificate' ? answer : JSON.stringify(toBody(answer)))
  })
  t.after(() => server.close().closeAllConnections())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const base: string = `https://localhost:${(server.address() as AddressInfo).port}`
  const deadline = new AbortController()
  const client = await connectAcme({
    directory: base,
    ca: createAuthorityPem(root, ['localhost'], validity),
    signal: AbortSignal.any([deadline.signal, t.signal]),
  })
  const request = { name: 'a.test', csr: Buffer.alloc(1) }
  const result = orderCertificate(client, { key: root, kid: base }, request)
  return { result, count, deadline }
}

const LAGS: Record<string, Script> = {
  'a missing account': { new: ['400 accountDoesNotExist', 'pending'] },
  'a missing authorization': { authz: ['404 malformed', 'pending', '404 malformed', 'valid'] },
  'a missing challenge': { challenge: ['404 malformed', 'processing'] },
  'a missing order': { order: ['404 malformed', 'pending', 'ready'] },
  'an order that finalize sees pending': { finalize: ['403 orderNotReady', 'valid'] },
  'earlier states after finalize': {
    finalize: ['processing'],
    order: ['ready', 'ready', 'pending', 'valid'],
  },
  'a lost answer of finalize': {
    finalize: ['reset', '403 orderNotReady'],
    order: ['ready', 'ready', 'valid'],
  },
  'a missing certificate': { certificate: ['404 malformed', 'the chain'] },
  'a busy server': { certificate: ['503 serverInternal', '429 rateLimited', 'the chain'] },
}

describe('an order', { concurrency: true, timeout: 120_000 }, () => {
  for (const [title, script] of Object.entries(LAGS))
    test(`gets its certificate after ${title}`, async (t) =>
      assert.equal(await (await openAuthority(t, script)).result, 'the chain'))

  test('believes the answer of finalize', async (t) => {
    const { result, count } = await openAuthority(t, {})
    assert.deepEqual([await result, count('order'), count('finalize')], ['the chain', 1, 1])
  })

  for (const [path, problem] of [
    ['finalize', '429 rateLimited'],
    ['finalize', '400 badCSR'],
    ['certificate', '403 unauthorized'],
    ['new', '500 serverInternal'],
  ] as const)
    test(`does not repeat ${path} after ${problem}`, async (t) => {
      const { result, count } = await openAuthority(t, { [path]: [problem, ...PROMPT[path]!] })
      await assert.rejects(result, { code: 'refused' })
      assert.equal(count(path), 1)
    })

  test('waits as long as it is asked to, and ends at its deadline with the last error', async (t) => {
    const [asked, unasked] = await Promise.all([
      openAuthority(t, { certificate: ['503 serverInternal 600'] }),
      openAuthority(t, { certificate: [...Array(3).fill('404 malformed'), 'the chain'] }),
    ])
    await unasked.result
    asked.deadline.abort()
    await assert.rejects(asked.result, {
      facts: { type: 'serverInternal', status: 503, retryAfterMs: 600_000 },
    })
    assert.equal(asked.count('certificate'), 1)
  })
})

describe('the address at which a validation has failed', () => {
  const resolver = { resolve4: async () => ['192.0.2.1', '192.0.2.2'], resolve6: async () => [] }
  const findFor = async (t: TestContext, detail: string, ...requests: [string, string][]) => {
    const challenge = {
      type: 'http-01',
      url: 'https://localhost/',
      status: 'invalid',
      error: { type: 'connection', detail },
      validationRecord: requests.map(([hostname, addressUsed]) => ({ hostname, addressUsed })),
    }
    const authz = ['pending', { status: 'invalid', challenges: [challenge] }]
    const error = await (await openAuthority(t, { authz })).result.catch((each: unknown) => each)
    assert.ok(error instanceof AcmeError)
    return findTargets('a.test', error, resolver as never)
  }

  test('is the last one of its name, after a fallback to IPv4 and before a redirect', async (t) =>
    assert.deepEqual(
      await findFor(
        t,
        '192.0.2.9: refused',
        ['a.test', '2001:db8::1'],
        ['a.test', '192.0.2.1'],
        ['b.test', '192.0.2.9'],
      ),
      ['192.0.2.1'],
    ))

  test('is in the detail of a secondary validation, or else any of its records', async (t) => {
    const find = (detail: string) =>
      findFor(t, `During secondary validation: ${detail}`, ['a.test', '192.0.2.1'])
    assert.deepEqual(await find('2001:db8::2: Fetching http://a.test/: Timeout'), ['2001:db8::2'])
    assert.deepEqual(await find('Fetching http://a.test/: Timeout'), ['192.0.2.1', '192.0.2.2'])
  })
})
