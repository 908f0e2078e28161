import assert from 'node:assert/strict'
import type { Readable } from 'node:stream'
import { test } from 'node:test'
import { createApplySession } from '../../../src/network/router/apply-session.ts'

/** Each exec answers its requests with the next of `responses`, and ends when there is none. */
const openSession = (...responses: string[][]) => {
  const execs: { input: string; signal: AbortSignal }[] = []
  const docker = {
    execStream: async (
      _name: string,
      { stdin, signal }: { stdin: Readable; signal: AbortSignal },
    ) => {
      const exec = { input: '', signal }
      execs.push(exec)
      const output = async function* () {
        for await (const request of stdin) {
          exec.input += request
          const chunks = responses.shift()
          if (!chunks) return
          for (const chunk of chunks) yield { stream: 'stdout', data: Buffer.from(chunk) }
        }
      }
      return { output: output() }
    },
  }
  return {
    execs,
    session: createApplySession(docker as never, 'router', new AbortController().signal),
  }
}

const OK = ['\n#exit 0\n']

test('changes that follow each other share an exec, which ends after 3 s', async ({ mock }) => {
  mock.timers.enable({ apis: ['setTimeout'] })
  const { execs, session } = openSession(['key abc\n\n#ex', 'it 0\n'], OK, OK)
  assert.equal(await session.apply('ä\n'), 'key abc\n')
  mock.timers.tick(2_900)
  await session.apply('b\n')
  assert.deepEqual([execs.length, execs[0]?.input], [1, '3\nä\n2\nb\n'])
  mock.timers.tick(3_000)
  assert.equal(execs[0]?.signal.aborted, true)
  await session.apply('c\n')
  assert.equal(execs.length, 2)
})

test("a failure has the script's reason, and the next change gets a new exec", async () => {
  const { execs, session } = openSession(['key abc\nUnbound did not reload\n\n#exit 1\n'], OK)
  await assert.rejects(
    session.apply('a\n'),
    /router could not be configured: Unbound did not reload$/,
  )
  await session.apply('a\n')
  assert.equal(execs.length, 2)
})

test('a failure without a reason has its exit code', async () => {
  await assert.rejects(openSession(['\n#exit 141\n']).session.apply('a\n'), /: exit code 141$/)
})

test('an exec that ends before its answer is a failure', async () => {
  await assert.rejects(openSession().session.apply('a\n'), /it did not finish/)
})
