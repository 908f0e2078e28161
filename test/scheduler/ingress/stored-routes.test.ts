import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { readAcmeDns, setAcmeDns } from '../../../src/scheduler/ingress/acme-dns.ts'
import type { Certificate } from '../../../src/scheduler/ingress/certificate-records.ts'
import {
  chooseCertificates,
  describeCertificates,
  LETS_ENCRYPT,
} from '../../../src/scheduler/ingress/certificates.ts'
import { concernsIngress } from '../../../src/scheduler/ingress/drop-routes.ts'
import {
  findEarlierPorts,
  findServingVersion,
} from '../../../src/scheduler/ingress/earlier-ports.ts'
import { isExposed } from '../../../src/scheduler/ingress/exposed-keys.ts'
import { findCertificatesEnd } from '../../../src/scheduler/ingress/kept-certificates.ts'
import { ensureLocalAuthority } from '../../../src/scheduler/ingress/local-authority.ts'
import { isChangingAccountKey } from '../../../src/scheduler/ingress/retired-keys.ts'
import { putRecord } from '../../../src/scheduler/records/define-record.ts'
import {
  certificateCodec,
  orderFailureCodec,
  retiredKeyCodec,
} from '../../../src/scheduler/records/kinds.ts'
import type { ClusterState } from '../../../src/scheduler/state.ts'
import type { Route } from '../../../src/spec/ingress/routes.ts'
import { createMemoryTable } from '../../host/fixtures.ts'
import { toRoute } from '../../network/ingress/inputs.ts'
import { issue } from '../../spec/ingress/secrets.ts'

describe('the certificate of a name', () => {
  const [NAME, NOW] = ['example.com', 1_000]
  const setUp = () => {
    const table = createMemoryTable()
    const store = (chain: string, more: Partial<Certificate> = {}) => {
      const times = { notBefore: 0, notAfter: 9_000, renewAt: 6_000 }
      const certificate = { name: NAME, chain, key: '', issuer: LETS_ENCRYPT, ...times, ...more }
      putRecord(table, certificateCodec, `${certificate.name}/${chain.slice(0, 1)}`, certificate)
    }
    const fail = (issuer: string) => {
      const failure = { reason: 'no DNS', count: 1, at: 1, retryAt: 2, host: 'h1', issuer }
      putRecord(table, orderFailureCodec, NAME, failure)
    }
    const chosen = (...routes: Route[]) => [...chooseCertificates(table, routes, NOW).values()][0]
    const status = (route: Route) => describeCertificates(table, [route], NOW).get(route.name)!
    return { table, store, fail, chosen, status }
  }

  test('is a valid one before a newer that has expired, and the same on every host', () => {
    const { store, chosen } = setUp()
    store('a', { issuedAt: 500, notAfter: NOW })
    for (const chain of ['c', 'b', 'd']) store(chain)
    assert.equal(chosen(toRoute(NAME))?.chain, 'b')
  })

  test('is one of the current local root before a newer of another', () => {
    const { table, store, chosen, status } = setUp()
    const { root } = ensureLocalAuthority(table, { id: 'a', wasReplaced: false })
    store('a', { name: 'a.test', issuer: 'local', issuedAt: 500 })
    store(`b${root}`, { name: 'a.test', issuer: 'local' })
    assert.equal(chosen(toRoute('a.test'))?.chain, `b${root}`)
    assert.equal(status(toRoute('a.test')).source, 'local')
  })

  test("is the user's first own one, whichever route has it", () => {
    const { store, chosen } = setUp()
    store('issued')
    const routes = ['', 'first', 'second', ''].map((chain, index) =>
      toRoute(`${NAME}/${index}`, chain ? { certificate: { chain, key: '' } } : {}),
    )
    assert.equal(chosen(...routes)?.chain, 'first')
  })

  test('has failed only if an order at the current authority has', () => {
    const { fail, status } = setUp()
    fail('https://earlier.test/dir')
    assert.deepEqual(
      [status(toRoute(NAME)).state, status(toRoute(NAME)).source],
      ['pending', 'acme'],
    )
    fail(LETS_ENCRYPT)
    assert.equal(status(toRoute(NAME)).state, 'failed')
  })

  test("of the user's own has neither the renewal nor the failure of an issued one", () => {
    const { store, fail, status } = setUp()
    store('issued')
    fail(LETS_ENCRYPT)
    const statusOf = (chain: string) => status(toRoute(NAME, { certificate: { chain, key: '' } }))
    assert.deepEqual(statusOf(issue(NAME, { notAfterMs: 5_000 }).leaf), {
      source: 'own',
      state: 'valid',
      notAfter: 5_000,
      renewAt: undefined,
      failure: undefined,
    })
    assert.equal(statusOf('damaged').state, 'failed')
  })

  test('keeps the node until it expires', () => {
    const { table, store } = setUp()
    store('a')
    assert.equal(findCertificatesEnd(table), undefined)
    store('b', { notAfter: Date.UTC(2200, 0) })
    assert.equal(findCertificatesEnd(table), '2200-01-01T00:00:00.000Z')
  })

  test('is not ordered while the current authority has the earlier key of the account', () => {
    const { table } = setUp()
    putRecord(table, retiredKeyCodec, 'a', { key: 'k', directory: 'https://earlier.test/dir' })
    assert.equal(isChangingAccountKey(table), false)
    putRecord(table, retiredKeyCodec, 'b', { key: 'k', directory: LETS_ENCRYPT })
    assert.equal(isChangingAccountKey(table), true)
  })
})

test('a key counts as exposed only after a replacement of the secret that it was stored under', () => {
  const judge = (id: string, wasReplaced: boolean) =>
    isExposed({ secretId: 'a' }, { id, wasReplaced })
  assert.deepEqual([judge('b', true), judge('a', true), judge('b', false)], [true, false, false])
})

test('an up concerns ingress only if it or the cluster has routes or their credentials', () => {
  const table = createMemoryTable()
  table.put('setting/log_level', 'debug')
  assert.equal(concernsIngress(table, { routes: { web: [] } }), false)
  assert.equal(concernsIngress(table, { routes: { web: [toRoute('a.test')] } }), true)
  setAcmeDns(table, 'blog', { provider: 'a', environment: {} })
  assert.equal(readAcmeDns(table, 'blog')?.provider, 'a')
  assert.equal(concernsIngress(table, undefined), true)
})

describe('an update that changes the port of a route', () => {
  const UPDATING = { spec: { version: 'new' }, rollbackTarget: { version: 'old' } }
  /** h1 has one replica with this report. */
  const stateOf = (service: object, replica = 'shop/web/1', report = {}) =>
    ({
      services: new Map([['shop/web', service]]),
      histories: new Map(),
      hosts: new Map([['h1', { claims: { [replica]: { report } } }]]),
    }) as unknown as ClusterState

  test("remembers the port of that URL's earlier version, if it was another", () => {
    const update = { state: stateOf({ spec: { version: 'old' } }), version: 'new' }
    const before = ['b.test/x', 'a.test/y', 'a.test/x'].map((url, port) => toRoute(url, { port }))
    const find = (port: number, key = 'shop/web') =>
      findEarlierPorts(key, toRoute('a.test/x', { port }), before, update)
    assert.deepEqual(
      [find(80), find(2), find(80, 'shop/new')],
      [{ earlierPorts: { old: 2 } }, {}, {}],
    )
  })

  test('switches when a replica of that service and version is ready, or all have converged', () => {
    const serving = (...sketch: Parameters<typeof stateOf>) =>
      findServingVersion('shop/web', stateOf(...sketch))
    const ready = { isReady: true, version: 'new' }
    assert.equal(serving(UPDATING, 'shop/web/1', ready), 'new')
    assert.equal(serving({ ...UPDATING, converged: true }), 'new')
    assert.equal(serving({ spec: UPDATING.spec }), 'new')
    assert.equal(serving(UPDATING, 'shop/web2/1', ready), 'old')
    assert.equal(serving(UPDATING, 'shop/web/1', { ...ready, isReady: false }), 'old')
    assert.equal(serving(UPDATING, 'shop/web/1', { ...ready, version: 'old' }), 'old')
  })
})
