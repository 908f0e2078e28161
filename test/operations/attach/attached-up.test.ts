import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { selectAttached } from '../../../src/operations/attach/attached-services.ts'
import {
  chooseExitCode,
  isAbortingExit,
  isSuperseded,
} from '../../../src/operations/attach/exit-policy.ts'
import { serfnode } from '../../cli/harness.ts'

describe('the exit code of an attached up', () => {
  const exits = [
    { service: 'seed', code: 0 },
    { service: 'test', code: 3 },
    { service: 'db', code: 143 },
  ]

  test('is 0 unless a flag asks for that of a container', () => {
    assert.equal(chooseExitCode(exits, {}), 0)
  })

  test('is that of the exit that aborted the run', () => {
    assert.equal(chooseExitCode(exits, { abortOnContainerExit: true }), 0)
    assert.equal(chooseExitCode(exits, { abortOnContainerFailure: true }), 3)
  })

  test('is that of the chosen service, and a failure if that never ran', () => {
    assert.equal(chooseExitCode(exits, { exitCodeFrom: 'db' }), 143)
    assert.equal(chooseExitCode(exits.slice(0, 1), { exitCodeFrom: 'test' }), 1)
  })
})

describe('the exit of a job', () => {
  test('counts if it is that of the current run', () => {
    const job = { state: 'starting', version: 'v1', run: 'second', wanted: 1 } as const
    assert.equal(isSuperseded({ number: 1, version: 'second' }, job), false)
    assert.equal(isSuperseded({ number: 1, version: 'first' }, job), true)
  })

  test('aborts the run, unless it has succeeded and the code of another service is wanted', () => {
    const done = { service: 'seed', code: 0, isJob: true }
    assert.equal(isAbortingExit(done, { abortOnContainerExit: true }), true)
    assert.equal(isAbortingExit(done, { exitCodeFrom: 'seed' }), true)
    assert.equal(isAbortingExit(done, { exitCodeFrom: 'test' }), false)
    assert.equal(isAbortingExit({ ...done, code: 1 }, { exitCodeFrom: 'test' }), true)
  })
})

test('an attached up stops only the named services', () => {
  const project = { name: 'shop', services: { web: {}, db: {} } }
  const stopped = (services: string[]) =>
    selectAttached(project, ['web', 'db'], { services }).stopped
  assert.deepEqual([stopped(['web']), stopped([])], [['web'], ['web', 'db']])
})

describe('an attached up prints', () => {
  const project = { name: 'shop', services: { web: {}, db: {}, quiet: { attach: false } } }
  const printed = (options: object) =>
    selectAttached(project, ['web', 'db', 'quiet'], { services: [], ...options }).printed

  test('the services that have not opted out', () => {
    assert.deepEqual(printed({}), ['web', 'db'])
    assert.deepEqual(printed({ noAttach: ['db'] }), ['web'])
    assert.deepEqual(printed({ attach: ['quiet'] }), ['quiet'])
  })

  test('the dependencies of named services only if asked to', () => {
    assert.deepEqual(printed({ services: ['web'] }), ['web'])
    assert.deepEqual(printed({ services: ['web'], attachDependencies: true }), ['web', 'db'])
  })
})

test('up refuses to detach from a run whose exit code it is to return', async () => {
  const { code, stderr } = await serfnode(['compose', 'up', '-d', '--exit-code-from', 'test'])
  assert.equal(code, 1)
  assert.match(stderr, /--detach cannot be combined with --exit-code-from/)
})
