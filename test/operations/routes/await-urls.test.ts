import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createScreen } from '../../../src/lib/terminal/screen.ts'
import { awaitUrls, URL_LIMITS } from '../../../src/operations/routes/await-urls.ts'
import type { CertificateView, IngressView } from '../../../src/views/ingress-view.ts'
import { PLACEMENT } from '../../views/diagnosis/placement-fixture.ts'
import { FAILURE, ingressView, UNISSUED, urlView } from '../../views/ingress-fixture.ts'

const PENDING = urlView({ hosts: [], certificate: { source: 'acme', state: 'pending' } })

const unissued = (changes: Partial<CertificateView['failure']> = {}) =>
  ingressView(
    ['current'],
    [
      urlView({
        certificate: { source: 'acme', state: 'failed', failure: { ...FAILURE, ...changes } },
      }),
    ],
  )

/** The node gives these answers in turn, and `up` must read exactly all of them. */
const follow = async (
  answers: (IngressView | undefined)[],
  limits: Partial<typeof URL_LIMITS> = {},
) => {
  let text = ''
  const err = createScreen({ write: (chunk: string) => (text += chunk) } as never, {})
  const hosts = async () => {
    assert.notEqual(answers.length, 0, 'it waits for too long')
    return { ...PLACEMENT, index: '', ingress: answers.shift() }
  }
  const urls = await awaitUrls(
    {
      host: { hosts },
      project: 'shop',
      services: ['web'],
      limits: { ...URL_LIMITS, intervalMs: 1, ...limits },
    },
    { err, engine: {}, signal: new AbortController().signal },
  )
  assert.deepEqual(answers, [])
  return { urls, text }
}

describe('up', () => {
  test('waits for every live proxy, a first certificate, and the proxies to load that', async () => {
    const { urls, text } = await follow([
      ingressView(['current', 'starting'], [PENDING]),
      ingressView(['current', 'current'], [PENDING]),
      ingressView(['current', 'outdated']),
      ingressView(['current', 'current'], [urlView(), { ...PENDING, project: 'blog' }]),
    ])
    assert.deepEqual(urls, [urlView()])
    assert.doesNotMatch(text, /warning/)
  })

  test('fails with the cause of a proxy that stays failed, but not for one that recovers', async () => {
    const failed = ingressView(['current', 'failed'])
    await assert.rejects(
      follow([failed], { failedProxyMs: 0 }),
      /on h2 has failed: port 443 is taken/,
    )
    await follow([failed, ingressView(['current', 'current'])])
  })

  test('fails if a proxy cannot load the first certificate', async () => {
    const answers = [ingressView(['current'], [PENDING]), ingressView(['failed'])]
    await assert.rejects(follow(answers, { certificatesMs: 0 }), /on h1 has failed/)
  })

  test('fails at its limit if a live proxy has not confirmed the routes, or none is live', async () => {
    await assert.rejects(
      follow([ingressView(['current', 'outdated'])], { proxiesMs: 0 }),
      /on h2 has not loaded/,
    )
    await assert.rejects(follow([ingressView(['unreachable'])], { proxiesMs: 0 }), /not in effect/)
  })

  test('fails if another service got the URL first', async () => {
    const taken = ingressView(['current'], [urlView({ taken_by: 'blog/web' })])
    await assert.rejects(follow([taken]), /blog\/web had it first/)
  })

  test('only warns of a failed order, and of hosts that are away', async () => {
    const { text } = await follow([ingressView(['current', 'unreachable'], [UNISSUED])])
    assert.match(
      text,
      /h2 is in an unknown state.*192\.0\.2\.9; next attempt at 2027-01-15T08:20:00Z/s,
    )
  })

  test('waits for a repeated order, and shows only its result', async () => {
    const running = unissued({ retry: 'running' })
    const issued = await follow([running, running, ingressView(['current'])])
    assert.doesNotMatch(issued.text, /warning/)
    const again = await follow([running, unissued({ count: 3, reason: 'new' })])
    assert.match(again.text, /the order has failed: new;/)
    const slow = await follow([running, running], { certificatesMs: 0 })
    assert.match(slow.text, /no certificate yet; a new order is under way; see: serfnode ingress\n/)
  })

  test('says when the next order is, if a limit makes none now', async () => {
    const { text } = await follow([unissued({ retry: 'waiting' })])
    assert.match(text, /no new order before 2027-01-15T08:20:00Z/)
    assert.doesNotMatch(text, /192\.0\.2\.9/)
  })

  test('stops waiting for a slow authority, and says so', async () => {
    const slow = ingressView(['current'], [PENDING])
    assert.match(
      (await follow([slow, slow], { certificatesMs: 0 })).text,
      /shop\.test: no certificate yet/,
    )
  })

  test('waits for the end of a removed guard, and says if it still holds', async () => {
    const guarded = ingressView(['current'], [urlView({ earlier_guard: true })])
    const ended = [guarded, guarded, ingressView(['outdated']), ingressView(['current'])]
    assert.doesNotMatch((await follow(ended)).text, /warning/)
    const { text } = await follow([guarded, guarded], { certificatesMs: 0 })
    assert.match(text, /shop\.test keeps its earlier guard until/)
  })

  test('waits until the proxies have dropped a removed URL', async () => {
    await follow([ingressView(['outdated'], []), ingressView(['current'], [])])
    await follow([undefined])
  })
})
