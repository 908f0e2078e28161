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
    { signal = new AbortController().signal, room = 100 } = {},
  ) => {
    const file = join(sandbox.dir, 'handler.sh')
    writeFileSync(file, `#!/bin/sh\n${script}\n`)
    chmodSync(file, 0o755)
    const spec = handlerSpec({ file })
    const executable = createExecutableRunner({
      spec,
      sandboxes: [sandbox],
      self: () => SELF,
      maxAnswerBytes: room,
      log: recordingLogger(),
    })
    const job = { event, ids: [event.id] }
    const { answer, cut } = await executable.run(job, { slot: 0, signal })
    return { text: answer && Buffer.from(answer).toString(), cut }
  }

  test('gets what Serf would give it, and answers by what it prints', async () => {
    const script =
      'echo "$SERF_EVENT $SERF_QUERY_NAME $SERF_QUERY_LTIME $SERF_SELF_ROLE $(cat)"; echo no >&2'
    assert.deepEqual(await run(script, queryEvent('load', 'hello')), {
      text: 'query load 4 web hello\n',
      cut: undefined,
    })
  })

  test('has no answer to events', async () => {
    assert.equal((await run('echo hello', userEvent('a'))).text, undefined)
  })

  test('may leave its stdin alone', async () => {
    const ids = Array.from({ length: 3_000 }, (_, at) => `member-${at}`)
    await run('exec <&-; exit 0', joinEvent(...ids))
  })

  test('is cut at what Serf carries, between characters', async () => {
    const { text, cut } = await run("printf 'ääääää'", queryEvent('a'), { room: 5 })
    assert.deepEqual({ text, cut }, { text: 'ää', cut: 12 })
  })

  test('fails with its exit code and its last words', async () => {
    await assert.rejects(run('echo one; echo two >&2; exit 3', userEvent('a')), {
      code: 'failed',
      message: 'exit 3: two',
    })
    const python = "printf 'Traceback\\n  File x\\nKeyError: 1\\n\\nmore\\n' >&2; exit 1"
    await assert.rejects(run(python, userEvent('a')), { message: 'exit 1: KeyError: 1' })
    await assert.rejects(run('kill -9 $$', userEvent('a')), /killed by SIGKILL/)
  })

  test('is killed at its timeout, whatever it thinks of signals', async () => {
    const late = new AbortController()
    const file = join(sandbox.dir, 'pid')
    const script = `trap '' TERM INT HUP; echo $$ >${file}; while :; do sleep 1; done`
    const ended = assert.rejects(run(script, userEvent('a'), { signal: late.signal }), {
      code: 'timeout',
    })
    const pid = await eventually(() => {
      const text = readFileSync(file, 'utf8')
      assert.match(text, /^\d+\n$/)
      return Number(text)
    })
    late.abort(new HandlerError('timeout', 'late'))
    await ended
    await eventually(() => assert.throws(() => process.kill(pid, 0), { code: 'ESRCH' }))
  })

  test('is killed when it prints without end, and little of it is kept', async () => {
    await assert.rejects(run('exec yes', queryEvent('a')), { code: 'output' })
  })

  test('is not started for an event whose payload is lost', async () => {
    let started = 0
    const counting = {
      ...sandbox,
      start: (...how: Parameters<typeof sandbox.start>) => {
        started++
        return sandbox.start(...how)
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

  test('that cannot be started fails in words', async () => {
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
      message: 'start it',
    })
  })
})

describe('what Serf tells its handlers', () => {
  test('has tags in capitals, and no letters that no shell takes', () => {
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

  test('has a line for each member', () => {
    const members = [
      member('a', { tags: { role: 'web', x: '1' } }),
      member('b', { role: 'has\ttab', addr: '10.0.0.2', tags: { note: 'two\nlines' } }),
    ]
    const event = numberedEvent({ type: 'member-join', members } as const)
    const lines = 'a\t10.0.0.1\tweb\trole=web,x=1\nb\t10.0.0.2\thas\\ttab\tnote=two\\nlines\n'
    assert.equal(serfInput(event).toString(), lines)
  })

  test('has a newline behind a payload, once', () => {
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
