import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, type TestContext, test } from 'node:test'
import {
  describeKeyProgress,
  describeUserSteps,
} from '../../../src/cli/commands/cluster/replace-secret.ts'
import {
  awaitIngressKeys,
  fetchIngressKeys,
  isFinished,
} from '../../../src/operations/keys/ingress-keys.ts'
import { signalOf } from '../../host/fixtures.ts'

const DONE = {
  pending: [],
  unreachable: [],
  own_certificates: [],
  basic_auth: [],
  acme_dns: [],
  has_local_root: false,
}
const WAITING = { ...DONE, pending: [{ step: 'revoke' }] }
const FAILED = { ...DONE, pending: [{ step: 'revoke', failure: 'refused' }] }

/** Asks through a node that is no host. A host without an answer has an older release. */
const ask = async (t: TestContext, hosts: Record<string, object | undefined>) => {
  const runDir = await mkdtemp(join(tmpdir(), 'serfnode-keys-'))
  const members = Object.keys(hosts).map((id) => ({
    id,
    name: id,
    status: 'alive',
    tags: { work: id },
  }))
  const server = createServer(({ url = '' }, response) => {
    const body = url === '/v1/members' ? { self: 'web', members } : hosts[url.split('/')[3]!]
    response.writeHead(body ? 200 : 404, { connection: 'close' })
    response.end(JSON.stringify(body ?? { status: 404, code: 'no-route', detail: 'no such path' }))
  })
  t.after(() => rm(runDir, { recursive: true }).finally(() => server.close()))
  await once(server.listen(join(runDir, 'control.sock')), 'listening')
  return fetchIngressKeys({ runDir, signal: signalOf(t) }, async () => 'new')
}

describe('the report about the keys of ingress', () => {
  test('comes only from a host with the new secret', async (t) => {
    const h1 = { cluster: 'old', ingress: DONE }
    assert.deepEqual(
      await ask(t, { h1, joined: {}, h2: { cluster: 'new', ingress: WAITING } }),
      WAITING,
    )
    assert.deepEqual(await ask(t, { h1 }), { error: 'h1 does not know of the replacement yet' })
  })

  test('is absent without a host that has any', async (t) => {
    for (const hosts of [{}, { h1: undefined }, { h1: { cluster: 'new' } }])
      assert.equal(await ask(t, hosts), undefined)
  })

  test('is awaited until each step is done or has failed', async (t) => {
    const reports = [{ error: 'starting' }, WAITING, FAILED, DONE]
    const wait = { timeoutMs: 60_000, intervalMs: 1, signal: signalOf(t), onPending() {} }
    assert.equal(await awaitIngressKeys(async () => reports.shift(), wait), FAILED)
    assert.equal(await awaitIngressKeys(async () => WAITING, { ...wait, timeoutMs: 5 }), WAITING)
  })

  test('is no success while a step is pending, has failed or is unknown', () => {
    assert.deepEqual([WAITING, FAILED, { error: 'down' }, DONE].filter(isFinished), [DONE])
    assert.deepEqual(describeKeyProgress(FAILED), [
      'HTTPS: the hosts have yet to',
      '  revoke; failed: refused',
    ])
  })

  test('names what only the user can change', () => {
    const names = {
      unreachable: ['h3'],
      own_certificates: ['a.org'],
      acme_dns: ['shop'],
      basic_auth: ['https://b.org'],
    }
    assert.deepEqual(describeUserSteps(DONE), [])
    assert.match(
      describeUserSteps({ ...DONE, ...names, has_local_root: true }).join('\n'),
      /old keys: h3.*certificates of: a.org.*acme_dns in: shop.*b.org.*ingress root/s,
    )
  })
})
