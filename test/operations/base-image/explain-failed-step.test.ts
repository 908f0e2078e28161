import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import type { CommandError } from '../../../src/lib/command-error.ts'
import { explainFailedStep } from '../../../src/operations/base-image/build-image.ts'

const SCRIPT = 'apt-get update; '.repeat(100)
const failure = new DockerError(
  'bad-request',
  `The command '${SCRIPT}' returned a non-zero code: 100`,
  { facts: { step: `Step 5/22 : RUN ${SCRIPT}` } },
)
const explain = (output: string) => explainFailedStep(failure, output) as CommandError

describe("a failed step of the image's build", () => {
  test('is explained by the end of its output, without its whole script', () => {
    const { message, facts } = explain(`${'unpacking\n'.repeat(99)}serf is not 0.10.1-1\n`)
    assert.match(message, /^Step 5\/22 .{1,60} has failed\n.*serf is not 0\.10\.1-1$/s)
    assert.equal(facts['hint'], undefined)
  })

  test('names an earlier download that failed, without its password', () => {
    const warning =
      '\x1b[91mW: Failed to fetch http://me:secret@mirror/InRelease  Connection refused\n'
    const { message, facts } = explain(warning + 'E: Unable to locate package\n'.repeat(14))
    assert.match(message, /mirror\/InRelease +Connection refused/)
    assert.doesNotMatch(message, /secret/)
    assert.match(String(facts['hint']), /reach that server/)
  })

  test('does not hide an error of the engine', () => {
    const full = new DockerError('bad-request', 'no space left on device')
    assert.equal(explainFailedStep(full, 'unpacking'), full)
  })
})
