import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import type { Risk } from '../../src/views/schema/risk.ts'
import { RISK_TEXTS } from '../../src/views/text/risk-texts.ts'
import { createStockedHost, serviceView } from './stocked-host.ts'

const risk = (name: string, code: string, subject: string): Risk => {
  const services = [`shop/${name}`]
  return { host: 'h1', services, code, subject, sources: services }
}

const FOLDER = risk('web', 'writable-folder', './my data')
const CODES = Object.keys(RISK_TEXTS).slice(3)
const MANY = Array.from({ length: 80 }, (_, i) => risk(`s${i}`, CODES[i % 8]!, `./${i}`))

const openHost = async (t: TestContext, risks: Risk[]) => {
  const host = createStockedHost(t)
  await host.startNode()
  const state = { hosts: 2, risks, reported: '' }
  host.answers['/v1/risks'] = state
  host.answers['/v1/projects'] = { services: [serviceView('shop/web')] }
  host.answers['/v1/projects/shop/scale'] = {
    services: [{ ...serviceView('shop/web'), version: 'a', wanted: 2 }],
  }
  const scale = async (): Promise<string> => {
    const said = await host.succeed('scale web=2')
    state.reported = /"digest":"(\w*)"/.exec(host.posts.at(-1) ?? '')?.[1] ?? state.reported
    return said.replace('web  ready (2)\n', '')
  }
  return { ...host, state, scale }
}

describe('the report of what would not survive', () => {
  test('comes once for each change, also when the last risk is gone', async (t) => {
    const { scale, state } = await openHost(t, [])
    assert.equal(await scale(), '')
    state.risks = [FOLDER]
    assert.match(await scale(), /1 service\n {2}shop\/web needs h1: .*\n.*convert '\.\/my data'/)
    assert.equal(await scale(), '')
    state.risks = []
    assert.match(await scale(), /^no running service would stop/)
    assert.equal(await scale(), '')
  })

  test('gives no all-clear to the last host of a cluster', async (t) => {
    const { scale, state, succeed } = await openHost(t, [])
    Object.assign(state, { hosts: 1, reported: 'ab' })
    assert.equal(await scale(), '')
    assert.match(await succeed('what-if'), /^all services stop/)
  })

  test('has eight lines for 80 services, and what-if has all', async (t) => {
    const { scale, succeed } = await openHost(t, MANY)
    assert.match(await scale(), /^.*80 services\n(.{1,160}\n){6}.*serfnode what-if\n$/)
    assert.equal((await succeed('what-if')).match(/ needs h1: /g)?.length, 80)
  })

  test('counts the whole copies of each replicated volume, and shows a repair', async (t) => {
    const { succeed, answers } = await openHost(t, [])
    const copy = (number: number, ready: boolean, output: string, copy_of = 'shop_files') => ({
      number,
      ready,
      copy_of,
      status: { health: { output } },
    })
    const replicas = [
      copy(1, true, 'is whole', 'shop_queue'),
      copy(1, true, 'is whole'),
      copy(2, false, 'is being filled'),
      { ready: true },
    ]
    answers['/v1/hosts'] = { ...(answers['/v1/hosts'] as object), replicas }
    assert.match(
      await succeed('what-if'),
      /\nshop_files has 1 of 3 copies whole; copy 2 is being filled\nshop_queue has 1 of 3 copies whole\n$/,
    )
  })

  test('does not fail the command if the node cannot give it', async (t) => {
    const { scale, answers } = await openHost(t, [])
    answers['/v1/risks'] = {}
    assert.equal(await scale(), '')
  })

  test("is available as JSON, also with a newer node's codes", async (t) => {
    const newer = risk('web', 'future', 'something new')
    const { succeed } = await openHost(t, [newer])
    assert.deepEqual(JSON.parse(await succeed('what-if --json')), {
      hosts: 2,
      outages: [],
      impacts: [],
      copies: [],
      backups: [],
      risks: [
        {
          ...newer,
          reason: 'something new',
          steps: [{ text: 'see', command: 'serfnode explain shop/web' }],
          advice: 'see: serfnode explain shop/web',
        },
      ],
    })
  })
})
