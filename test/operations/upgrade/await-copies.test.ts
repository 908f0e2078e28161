import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createScreen } from '../../../src/lib/terminal/screen.ts'
import { awaitOtherCopies } from '../../../src/operations/upgrade/await-copies.ts'
import { hostView } from '../../cli/stocked-host.ts'

const HOSTS = ['h1', 'h2', 'h3'].map((id) => hostView(id))
const copy = (host: string | undefined, ready = true, copy_of = 'shop_files') => ({
  host,
  ready,
  copy_of,
})
const WHOLE = [copy('h1'), copy('h2'), copy('h3')]
const BEHIND = [copy('h1'), copy('h2', false), copy('h3')]

describe('the replacement of a router', () => {
  /** The last answer is repeated. Returns how often the cluster was asked. */
  const wait = async (
    answers: object[][],
    { hosts = HOSTS, ...times }: Record<string, unknown> = {},
  ): Promise<number> => {
    let asked = 0
    const gateway = { hosts: async () => ({ hosts, replicas: answers[asked++] ?? answers.at(-1) }) }
    const context = {
      err: createScreen({ write: () => true } as never, {}),
      signal: new AbortController().signal,
    }
    const limits = { timeoutMs: 60_000, intervalMs: 1, steadyMs: 0, ...times }
    await awaitOtherCopies(HOSTS[0]!, gateway as never, context as never, limits)
    return asked
  }

  test('waits until the other copies of its volumes are whole', async () => {
    assert.equal(await wait([BEHIND, BEHIND, WHOLE]), 3)
  })

  test('waits for a copy that has yet to report that it is behind', async () => {
    const steady = { steadyMs: 60_000, timeoutMs: 30 }
    await assert.rejects(wait([WHOLE], steady), /h1 keeps its router/)
  })

  test('waits for no copy of its own, of another volume, or without a host', async () => {
    const replicas = [copy('h1', false), copy(undefined, false), copy('h2', false, 'shop_other')]
    assert.equal(await wait([[...replicas, { host: 'h2', ready: false }]], { steadyMs: 60_000 }), 1)
  })

  test('is refused if a copy stays behind, and at once if its host is away', async () => {
    await assert.rejects(wait([BEHIND], { timeoutMs: 5 }), /shop_files on h2 is not whole/)
    const hosts = [...HOSTS.slice(0, 2), hostView('h3', { state: 'missing' })]
    await assert.rejects(wait([WHOLE], { hosts }), /shop_files on h3 is away/)
  })
})
