import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { selectAttached } from '../../../src/operations/up/attached-services.ts'
import { chooseExitCode } from '../../../src/operations/up/exit-policy.ts'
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
