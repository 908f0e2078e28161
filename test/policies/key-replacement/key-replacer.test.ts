import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createKeyPem, toThumbprint } from '../../../src/lib/jws.ts'
import { PROXY_GRACE_MS, TURN_MS } from '../../../src/policies/certificates/plan-orders.ts'
import { listPendingSteps } from '../../../src/policies/key-replacement/describe-key-replacement.ts'
import { createKeyReplacer } from '../../../src/policies/key-replacement/key-replacer.ts'
import {
  planKeyReplacement,
  type ReplacementInput,
} from '../../../src/policies/key-replacement/plan-key-replacement.ts'
import {
  chooseCertificates,
  listCertificates,
} from '../../../src/scheduler/ingress/certificates.ts'
import {
  issueLocalCertificate,
  readLocalRoot,
} from '../../../src/scheduler/ingress/local-authority.ts'
import type { HostProxy } from '../../../src/scheduler/ingress/proxies.ts'
import { isChangingAccountKey } from '../../../src/scheduler/ingress/retired-keys.ts'
import { createMemoryTable } from '../../host/fixtures.ts'
import { NAME, NEW, OLD, putCertificate, putOldAccount, readAccountKey } from './fixtures.ts'

const issuer = 'https://ca.test/dir'
const proxy = (state: HostProxy['state'], more = {}): HostProxy[] => [
  { host: 'h2', name: 'h2', state, ...more },
]

const setUp = (changes: Partial<ReplacementInput> = {}) => {
  const table = createMemoryTable()
  table.put('setting/acme_directory', issuer)
  putCertificate(table, 'old', { issuer })
  const input: ReplacementInput = {
    routes: [{ name: NAME, path: '', scheme: 'https', port: 80 }],
    proxies: proxy('current'),
    secret: NEW,
    ...changes,
  }
  const { advance, finish, findFailure } = createKeyReplacer(table)
  const due = (now = 0, rank = 0) => {
    advance(input, rank, now)
    return advance(input, rank, now).requests
  }
  const pending = () =>
    listPendingSteps(planKeyReplacement(table, input), findFailure).map(({ step, failure }) =>
      failure ? `${step}: ${failure}` : step,
    )
  return { table, input, due, finish, pending }
}

describe('the keys of ingress', () => {
  test('stay on a host that has not switched to a new secret', () => {
    const { table, due, pending } = setUp({ secret: { ...OLD, wasReplaced: true }, routes: [] })
    putOldAccount(table, createKeyPem())
    const index = table.index()
    assert.deepEqual([due(), pending(), table.index()], [[], [], index])
  })

  test('are revoked only once every live proxy serves their successor', () => {
    const { table, input, due, finish, pending } = setUp()
    assert.deepEqual([due(), pending()], [[], ['get a new certificate for shop.test']])
    putCertificate(table, 'new', { issuer, secretId: NEW.id, issuedAt: 2 })
    input.proxies = proxy('failed', { problem: 'no space' })
    assert.deepEqual(
      [due(), pending()],
      [[], ['serve the new certificate of shop.test on h2: no space']],
    )
    input.proxies = proxy('unreachable')
    assert.deepEqual(pending(), ['revoke the old certificate of shop.test'])
    for (const request of due()) finish(request, undefined, 0)
    assert.deepEqual([pending(), listCertificates(table).map(({ chain }) => chain)], [[], ['new']])
  })

  test('that a returning host brings give way to an earlier successor', () => {
    const { table, input, due } = setUp()
    putCertificate(table, 'new', { issuer, secretId: NEW.id, issuedAt: 2 })
    putCertificate(table, 'brought', { issuer, issuedAt: 3 })
    assert.equal(due().length, 2)
    assert.equal(chooseCertificates(table, input.routes, table.now()).get(NAME)?.chain, 'new')
  })

  test('stay pending after a refusal, for as long as the authority asks', () => {
    const { due, finish, pending } = setUp({ routes: [] })
    finish(due()[0]!, { reason: 'too many', retryAfterMs: 100_000 }, 0)
    assert.deepEqual(pending(), ['revoke the old certificate of shop.test: too many'])
    assert.deepEqual([due(99_999).length, due(100_000).length], [0, 1])
  })

  test('are revoked by the next host if the first makes no progress', () => {
    const { due } = setUp({ routes: [] })
    assert.deepEqual([due(0, -1), due(0, 1), due(TURN_MS, 1).length], [[], [], 1])
  })

  test('are replaced by the next host if the first has joined later, and does nothing', () => {
    const [{ table, due }, key] = [setUp(), createKeyPem()]
    putOldAccount(table, key)
    due(0, 1)
    assert.equal(readAccountKey(table), key)
    due(TURN_MS, 1)
    assert.notEqual(readAccountKey(table), key)
  })

  test('of the account change in the proxies first, and a stuck proxy stays pending', () => {
    const key = createKeyPem()
    const proxies = proxy('outdated', { thumbprint: toThumbprint(key) })
    const { table, due, finish, pending } = setUp({ proxies })
    putOldAccount(table, key)
    assert.deepEqual(due(), [])
    assert.notEqual(readAccountKey(table), key)
    assert.equal(isChangingAccountKey(table), true)
    finish(due(PROXY_GRACE_MS)[0]!, undefined, PROXY_GRACE_MS)
    assert.equal(isChangingAccountKey(table), false)
    assert.equal(pending()[0], 'stop answering for the old account key on h2')
  })

  test('of the account change at a former authority too, which holds up no order', () => {
    const { table, due, finish, pending } = setUp()
    putOldAccount(table, createKeyPem())
    putCertificate(table, 'staging', { issuer: 'https://staging.test/dir' })
    for (const request of due())
      finish(request, request.directory === issuer ? undefined : { reason: 'gone' }, 0)
    assert.equal(isChangingAccountKey(table), false)
    assert.equal(pending()[0], 'change the key of the account at staging.test: gone')
  })

  test('of the local authority are replaced also while its project is down', () => {
    const { table, due, pending } = setUp({ routes: [] })
    putCertificate(table, 'old', { issuer: 'local', ...issueLocalCertificate(table, NAME, OLD) })
    const root = readLocalRoot(table)
    assert.equal(pending()[0], 'replace the local authority')
    assert.deepEqual([due(), pending(), listCertificates(table)], [[], [], []])
    assert.notEqual(readLocalRoot(table) ?? root, root)
  })
})
