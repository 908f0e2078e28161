import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { HostClient } from '../../../src/connect/api/host-client.ts'
import { createProgress } from '../../../src/lib/terminal/progress.ts'
import { createScreen } from '../../../src/lib/terminal/screen.ts'
import type { OperationContext } from '../../../src/operations/context.ts'
import { removeServices } from '../../../src/operations/down/remove-services.ts'
import { scaleProject } from '../../../src/operations/project/scale-project.ts'
import { followRollback } from '../../../src/operations/releases/roll-back-services.ts'

/** The connection to the host ends, by default after its first answer and because of Ctrl-C. */
const interrupt = async (
  operation: (host: HostClient, context: OperationContext) => Promise<unknown>,
  { answers = true, isCtrlC = true } = {},
) => {
  const stop = new AbortController()
  const written: string[] = []
  const err = createScreen({ write: (text: string) => written.push(text) } as never, {})
  async function* follow() {
    if (answers) yield { services: [] }
    if (isCtrlC) stop.abort()
    throw new Error('closed')
  }
  const context = { err, signal: stop.signal, engine: { context: 'shop' } }
  await assert.rejects(operation({ follow } as never, context as never), /closed/)
  return written.join('')
}

const scale = (host: HostClient, context: OperationContext) =>
  scaleProject(host, 'shop', { web: 2 }, context)

describe('Ctrl-C while a command waits for the hosts', () => {
  test('says that they go on scaling', async () => {
    assert.match(await interrupt(scale), /^stopped waiting; the hosts go on scaling/)
  })

  test('leads to the history after a rollback, which a repetition may undo', async () => {
    const text = await interrupt((host, context) =>
      followRollback(host.follow('/v1/projects/shop/rollback', { service: 'web' }), 'web', context),
    )
    assert.match(text, /rolling back web; .* serfnode -c shop history$/m)
  })

  test('prints the note of a removal', async () => {
    const text = await interrupt((host, context) => {
      const progress = createProgress(context.err)
      return removeServices('shop', undefined, { host, progress, context }, 'it goes on')
    })
    assert.equal(text, 'stopped waiting; it goes on\n')
  })

  test('promises nothing before a host has answered, or after another failure', async () => {
    assert.equal(await interrupt(scale, { answers: false }), '')
    assert.equal(await interrupt(scale, { isCtrlC: false }), '')
  })
})
