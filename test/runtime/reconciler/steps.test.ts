import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { executeStep } from '../../../src/runtime/reconciler/steps.ts'

describe('a container whose files the engine cannot write', () => {
  const LINK_FAULT = 'mkdirat var/run: path escapes from parent'

  /** Resolves to the warnings and the start, in their order. */
  const start = async (status: string, fault: string): Promise<string> => {
    const seen: unknown[] = []
    const task = { renderedFiles: async () => [{ name: 'app.conf', content: '', mode: 0o644 }] }
    await executeStep(
      { type: 'start', task, container: { id: 'a', status } } as never,
      {
        docker: {
          writeFiles: () => Promise.reject(new DockerError('server', fault)),
          startContainer: async () => void seen.push('started'),
        },
        onWarning: (_: string, warning?: string) => seen.push(warning),
        signal: new AbortController().signal,
      } as never,
    )
    return seen.join('\n')
  }

  test('starts with its earlier ones if a mount below a link is the cause', async () => {
    assert.match(await start('exited', LINK_FAULT), /^keeps its earlier files: .*\nstarted$/)
  })

  test('does not start if it has never run, or for another cause', async () => {
    await assert.rejects(start('created', LINK_FAULT), /escapes/)
    await assert.rejects(start('exited', 'no space left on device'), /no space/)
  })
})
