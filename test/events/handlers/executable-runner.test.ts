import assert from 'node:assert/strict'
import { chmodSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import type { NodeEvent } from '../../../src/events/bus/types.ts'
import { HandlerError } from '../../../src/events/handlers/errors.ts'
import { createExecutableRunner } from '../../../src/events/handlers/executable-runner.ts'
import { serfEnvironment, serfInput } from '../../../src/events/handlers/serf-input.ts'
import { eventually } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { fakeSandbox } from './fake-sandbox.ts'
import {
  eventWithLostPayload,
  handlerSpec,
  joinEvent,
  member,
  numberedEvent,
  queryEvent,
  SELF,
  userEvent,
} from './samples.ts'

describe('an executable handler', () => {
  const sandbox = fakeSandbox()
  after(() => sandbox[Symbol.dispose]())

  const run = async (
    script: string,
    event: NodeEvent,
    { signal = new AbortController().signal, limit = 100 } = {},
  ) => {
    const file = join(sandbox.dir, 'handler.sh')
    writeFileSync(file, `#!/bin/sh\n${script}\n`)
    chmodSync(file, 0o755)
    const spec = handlerSpec({ file })
    const executable = createExecutableRunner({
      spec,
      sandboxes: [sandbox],
      self: () => SELF,
      maxAnswerBytes: limit,
      log: recordingLogger(),
    })
    const job = { event, ids: [event.id] }
    const { answer, truncatedFrom } = await executable.run(job, { slot: 0, signal })
    return { text: answer && Buffer.from(answer).toString(), truncatedFrom }
  }

  test("gets Serf's variables and input, and answers with its stdout", async () => {
    const script =
      'echo "$SERF_EVENT $SERF_QUERY_NAME $SERF_QUERY_LTIME $SERF_SELF_ROLE $(cat)"; echo no >&2'
    assert.deepEqual(await run(script, queryEvent('load', 'hello')), {
      text: 'query load 4 web hello\n',
      truncatedFrom: undefined,
    })
  })

  test('gives no answer to an event', async () => {
    assert.equal((await run('echo hello', userEvent('a'))).text, undefined)
  })

  test('need not read its stdin', async () => {
    const ids = Array.from({ length: 3_000 }, (_, i) => `member-${i}`)
    await run('exec <&-; exit 0', joinEvent(...ids))
  })

  test("has its answer truncated to Serf's limit, between characters", async () => {
    const { text, truncatedFrom } = await run("printf 'ääääää'", queryEvent('a'), { limit: 5 })
    assert.deepEqual({ text, truncatedFrom }, { text: 'ää', truncatedFrom: 12 })
  })

  test('fails with its exit code and a summary of its stderr', async () => {
    await assert.rejects(run('echo one; echo two >&2; exit 3', userEvent('a')), {
      code: 'failed',
      message: 'exit 3: two',
    })
    const python = "printf 'Traceback\\n  File x\\nKeyError: 1\\n\\nmore\\n' >&2; exit 1"
    await assert.rejects(run(python, userEvent('a')), { message: 'exit 1: KeyError: 1' })
    await assert.rejects(run('kill -9 $$', userEvent('a')), /killed by SIGKILL/)
  })

  test('is killed at its timeout, even if it ignores signals', async () => {
    const timeout = new AbortController()
    const file = join(sandbox.dir, 'pid')
    const script = `trap '' TERM INT HUP; echo $$ >${file}; while :; do sleep 1; done`
    const rejected = assert.rejects(run(script, userEvent('a'), { signal: timeout.signal }), {
      code: 'timeout',
    })
    const pid = await eventually(() => {
      const text = readFileSync(file, 'utf8')
      assert.match(text, /^\d+\n$/)
      return Number(text)
    })
    timeout.abort(new HandlerError('timeout', 'late'))
    await rejected
    await eventually(() => assert.throws(() => process.kill(pid, 0), { code: 'ESRCH' }))
  })

  test('is killed when it prints without end', async () => {
    await assert.rejects(run('exec yes', queryEvent('a')), { code: 'output' })
  })

  test('is not started for an event whose payload is lost', async () => {
    let started = 0
    const counting = {
      ...sandbox,
      start: (...args: Parameters<typeof sandbox.start>) => {
        started++
        return sandbox.start(...args)
      },
    }
    const executable = createExecutableRunner({
      spec: handlerSpec({ file: '/bin/true' }),
      sandboxes: [counting],
      self: () => SELF,
      maxAnswerBytes: 10,
      log: recordingLogger(),
    })
    const { signal } = new AbortController()
    const job = { event: eventWithLostPayload('a'), ids: ['a'] }
    await assert.rejects(executable.run(job, { slot: 0, signal }), { code: 'lost' })
    assert.equal(started, 0)
  })

  test('fails with a message when it cannot be started', async () => {
    const missing = createExecutableRunner({
      spec: handlerSpec({ file: '/nowhere/x' }),
      sandboxes: [sandbox],
      self: () => SELF,
      maxAnswerBytes: 10,
      log: recordingLogger(),
    })
    const event = userEvent('a')
    const { signal } = new AbortController()
    const job = { event, ids: [event.id] }
    await assert.rejects(missing.run(job, { slot: 0, signal }), {
      code: 'failed',
      message: 'start the handler',
    })
  })
})

describe("Serf's calling convention", () => {
  test('passes tags in upper case, with only the characters that a shell accepts', () => {
    const tags = { role: 'web', 'data-center': 'eu', 'a.b': '1\0' }
    const env = serfEnvironment(userEvent('deploy'), { ...SELF, tags })
    assert.deepEqual(env, {
      SERF_EVENT: 'user',
      SERF_SELF_NAME: SELF.id,
      SERF_SELF_ROLE: 'web',
      SERF_TAG_ROLE: 'web',
      SERF_TAG_DATA_CENTER: 'eu',
      SERF_TAG_A_B: '1',
      SERF_USER_EVENT: 'deploy',
      SERF_USER_LTIME: '3',
    })
  })

  test('passes one line per member', () => {
    const members = [
      member('a', { tags: { role: 'web', x: '1' } }),
      member('b', { role: 'has\ttab', addr: '10.0.0.2', tags: { note: 'two\nlines' } }),
    ]
    const event = numberedEvent({ type: 'member-join', members } as const)
    const lines = 'a\t10.0.0.1\tweb\trole=web,x=1\nb\t10.0.0.2\thas\\ttab\tnote=two\\nlines\n'
    assert.equal(serfInput(event).toString(), lines)
  })

  test('ends a payload with exactly one newline', () => {
    for (const [payload, input] of [
      ['a', 'a\n'],
      ['a\n', 'a\n'],
      ['', ''],
    ] as const) {
      assert.equal(serfInput(userEvent('x', payload)).toString(), input)
    }
    assert.equal(serfInput(numberedEvent({ type: 'start' } as const)).length, 0)
  })
})
