import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { DockerError } from '../../../src/drivers/docker/client.ts'
import { CommandError } from '../../../src/lib/command-error.ts'
import { explainBuildFailure } from '../../../src/operations/build/build-failure.ts'
import {
  findBuildkitFeatures,
  unsupportedMountWarnings,
} from '../../../src/operations/build/needs-buildkit.ts'

const features = (...lines: string[]) =>
  findBuildkitFeatures(lines.join('\n')).map(({ line, snippet }) => `${line} ${snippet}`)

describe('the detection of BuildKit features', () => {
  test('reports each feature with its line, across continuations and heredocs', () => {
    const dockerfile = [
      '# syntax=docker/dockerfile:1',
      'FROM --platform=$BUILDPLATFORM debian AS made',
      'ARG TARGETOS TARGETARCH',
      'RUN apt-get update \\',
      '  # why',
      '',
      '  && apt-get install --yes make',
      'run --network=none --mount=type=cache,target=/c make',
      'RUN cat - 3<<more <<EOF >/x',
      'RUN --mount=x',
      'more',
      'RUN --mount=x',
      'EOF',
      'RUN <<-EOF',
      'RUN --mount=x',
      '\tEOF',
      'COPY --from=made --chmod=700 a b /',
      "ADD --checksum=sha256:00 <<'a.txt' /",
      'a.txt',
      'ONBUILD COPY --link a /',
    ]
    assert.deepEqual(features(...dockerfile), [
      '2 FROM --platform=$BUILDPLATFORM',
      '3 ARG TARGETOS',
      '3 ARG TARGETARCH',
      '8 RUN --network=none',
      '8 RUN --mount=type=cache,target=/c',
      '9 RUN 3<<more',
      '9 RUN <<EOF',
      '14 RUN <<-EOF',
      '17 COPY --chmod=700',
      '18 ADD --checksum=sha256:00',
      "18 ADD <<'a.txt'",
      '20 COPY --link',
    ])
  })

  test('finds nothing in what the classic builder supports', () => {
    const dockerfile = [
      '# syntax=docker/dockerfile:1.7',
      'ARG TARGETARCH=amd64',
      'FROM --platform=linux/amd64 debian',
      'COPY --from=x --chown=1:1 a /',
      'HEALTHCHECK --interval=5s CMD true',
      'RUN echo --mount=type=cache; echo $((1 <<3)); cat <<<word',
      'RUN ["cat", "<<EOF"]',
      'EOF',
      'RUN cat <<EOF',
      '# RUN --mount=x',
      'ENV A="--link"',
    ]
    assert.deepEqual(features(...dockerfile), [])
    assert.deepEqual(features(''), [])
    assert.deepEqual(features('RUN \\'), [])
  })

  test('warns about mounts that need secrets or ssh keys', () => {
    const needs = findBuildkitFeatures(
      'FROM x\nRUN --mount=type=cache,target=/x a\nRUN --mount=id=a,type=secret a',
    )
    const [warning = '', ...others] = unsupportedMountWarnings(needs)
    assert.match(warning, /^Dockerfile:3: RUN --mount=id=a,type=secret: .*docker buildx build/)
    assert.deepEqual(others, [])
  })

  test('recognises a custom frontend, and honours the escape directive', () => {
    assert.deepEqual(features('# escape=`', '# syntax = example/front:1', 'FROM x'), [
      '2 syntax=example/front:1',
    ])
    assert.deepEqual(features('# escape=`', 'FROM x', 'RUN dir c:\\', 'COPY --link a `', ' b'), [
      '4 COPY --link',
    ])
  })
})

describe('the hint for a failed build', () => {
  const hint = (message: string, dockerfile: string[], step?: string): unknown => {
    const cause = new DockerError('bad-request', `build image x: ${message}`, {
      facts: { message, step },
    })
    const error = explainBuildFailure(cause, { tag: 'x', dockerfile: dockerfile.join('\n'), step })
    assert.ok(error instanceof CommandError)
    assert.ok(error.message.endsWith(message))
    return error.facts['hint'] ?? ''
  }
  // The message of Docker 20.10.
  const parse = (line: number, what: string) =>
    `failed to solve with frontend dockerfile.v0: failed to create LLB definition: dockerfile parse error line ${line}: ${what}`

  test('names the line that is too new for the engine, and how to get a newer BuildKit', () => {
    const dockerfile = ['FROM x', 'RUN --mount=type=cache,target=/c a', 'RUN <<EOF', 'echo', 'EOF']
    const newer = /^Dockerfile:3: RUN <<EOF: is newer .*\n# syntax=docker\/dockerfile:1$/
    assert.match(String(hint(parse(4, 'unknown instruction: ECHO'), dockerfile)), newer)
    const link = ['FROM x', 'COPY --link a /']
    assert.match(
      String(hint(parse(2, 'Unknown flag: link'), link)),
      /^Dockerfile:2: COPY --link: is newer/,
    )
    assert.equal(hint(parse(2, 'unknown instruction: RUNN'), ['FROM x', 'RUNN a']), '')
    assert.equal(
      hint(parse(3, 'Unknown flag: link'), ['# syntax=docker/dockerfile:1', ...link]),
      '',
    )
  })

  test('names the line that needs BuildKit if the engine has none', () => {
    const message = 'the --mount option requires BuildKit. Refer to https://docs.docker.com'
    const dockerfile = ['FROM x', 'RUN --mount=type=tmpfs,target=/x a']
    assert.match(
      String(hint(message, dockerfile)),
      /^Dockerfile:2: RUN --mount=\S+: needs BuildKit/,
    )
  })

  test('explains the syntax line if the engine cannot pull that frontend', () => {
    const message =
      'failed to solve with frontend gateway.v0: failed to do request: Head "https://registry.example/v2/docker/dockerfile/manifests/1": no such host'
    const dockerfile = ['# syntax=docker/dockerfile:1', 'FROM x', 'RUN --mount=type=tmpfs a']
    assert.match(String(hint(message, dockerfile)), /^Dockerfile:1: .*Without this line/)
  })

  test('mentions the base image only if that is what is missing', () => {
    const missing = 'COPY failed: file not found in build context: stat a: file does not exist'
    assert.equal(hint(missing, ['FROM x', 'COPY a /'], 'Step 2/2 : COPY a /'), '')
    const pull = 'pull access denied for x, repository does not exist'
    assert.match(String(hint(pull, ['FROM x'], 'Step 1/1 : FROM x')), /^its base image/)
    assert.match(String(hint(pull, ['FROM x'])), /^its base image/)
    const refused = 'Head "https://registry.example/v2/x/manifests/1": no basic auth credentials'
    assert.match(String(hint(refused, ['FROM x'], 'Step 1/1 : FROM x')), /docker login/)
  })
})
