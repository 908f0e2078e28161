import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createChildControl } from '../../../src/runtime/children/child-control.ts'

type Listed = { Id: string; State: string; StopTimeout?: number }

const engine = (...listed: Listed[]) => {
  const calls: string[] = []
  const docker = {
    listContainers: async ({ labels = [] }: { labels?: string[] } = {}) => {
      calls.push(`list ${labels.join(' ')}`)
      return listed
    },
    inspectContainer: async (id: string) => ({
      Config: { StopTimeout: listed.find((container) => container.Id === id)?.StopTimeout },
    }),
    startContainer: async (id: string) => calls.push(`start ${id}`),
    stopContainer: async (id: string, { timeoutS }: { timeoutS: number }) =>
      calls.push(`stop ${id} ${timeoutS}`),
    restartContainer: async (id: string, { timeoutS }: { timeoutS: number }) =>
      calls.push(`restart ${id} ${timeoutS}`),
    async *logs() {
      yield { stream: 'stdout', data: Buffer.from('2026-01-01T00:00:00Z o') }
      yield { stream: 'stdout', data: Buffer.from('ne\n2026-01-01T00:00:01Z two') }
    },
  }
  return { docker: docker as never, done: calls }
}

describe('the control of children', () => {
  test("acts on the child's container, preferring a running one, with its own grace period", async () => {
    const { docker, done: calls } = engine(
      { Id: 'old', State: 'exited' },
      { Id: 'new', State: 'running', StopTimeout: 3 },
    )
    const control = createChildControl({ docker, owner: 'node1' })
    for (const verb of ['stop', 'restart', 'start'] as const) await control[verb]('web')
    const listed = 'list io.serfnode.owner=node1 io.serfnode.child=web'
    assert.deepEqual(calls, [listed, 'stop new 3', listed, 'restart new 3', listed, 'start new'])
  })

  test('yields log lines, including a last one without a newline', async () => {
    const { docker } = engine({ Id: 'a', State: 'exited' })
    const control = createChildControl({ docker, owner: 'node1' })
    const options = { tail: 1, follow: false, signal: new AbortController().signal }
    const lines = []
    for await (const { text } of await control.logs('web', options)) lines.push(text)
    assert.deepEqual(lines, ['one', 'two'])
  })

  test('rejects if there is no container, or no engine', async () => {
    const withoutContainer = createChildControl({ docker: engine().docker, owner: 'node1' })
    await assert.rejects(withoutContainer.stop('web'), { code: 'conflict', retryable: false })
    const options = { tail: 1, follow: false, signal: new AbortController().signal }
    await assert.rejects(withoutContainer.logs('web', options), { code: 'conflict' })
    const withoutEngine = createChildControl({ docker: undefined, owner: undefined })
    await assert.rejects(withoutEngine.start('web'), { code: 'unavailable', retryable: true })
  })
})
