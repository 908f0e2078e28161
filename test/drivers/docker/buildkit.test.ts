import assert from 'node:assert/strict'
import type { Socket } from 'node:net'
import { Readable } from 'node:stream'
import { describe, test } from 'node:test'
import { getString, readFields, writeBytes } from '../../../src/drivers/docker/buildkit/protobuf.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { buildImage } from '../../../src/operations/base-image/build-image.ts'
import { chunked, http, malformed, withFakeEngine } from './fake-engine.ts'

describe('a BuildKit build', () => {
  const noSessions =
    (status: number, ...lines: string[]) =>
    (socket: Socket, request: string) =>
      socket.end(
        request.includes('/session')
          ? http(status, '{"message":"no such page"}')
          : `${chunked(...lines.map((line) => `${line}\n`))}0\r\n\r\n`,
      )
  const options = { tag: 'a', buildkit: true }

  test('proceeds without a session if the engine has none', async () => {
    for (const status of [403, 404, 501]) {
      await withFakeEngine(
        noSessions(status, '{"aux":{"ID":"sha256:00"}}'),
        async ({ docker, seen }) => {
          assert.equal(await docker.buildImage(Readable.from([]), options), 'sha256:00')
          const query = new URLSearchParams(seen.at(-1)?.split('?')[1])
          assert.deepEqual([query.get('version'), query.get('session')], ['2', null])
        },
      )
    }
  })

  test('says what to do if a recent engine has neither sessions nor gRPC on its socket', () =>
    withFakeEngine(
      noSessions(404),
      ({ docker }) =>
        assert.rejects(docker.buildImage(Readable.from([]), options), /with docker build/),
      { apiVersion: () => '1.60' },
    ))

  test('that is only preferred is left to the classic builder if the engine has no sessions', async () => {
    for (const version of ['1.41', '1.60']) {
      await withFakeEngine(
        noSessions(404, '{"aux":{"ID":"sha256:00"}}'),
        async ({ docker, seen }) => {
          await docker.buildImage(Readable.from([]), { tag: 'a', buildkit: 'if-available' })
          assert.doesNotMatch(seen.at(-1) ?? '', /version=2/)
        },
        { apiVersion: () => version },
      )
    }
  })

  test('that is only preferred is repeated by the classic builder only if its frontend cannot be pulled', async () => {
    const buildersTried = async (
      buildkit: true | 'if-available',
      message: string,
      step?: string,
    ) => {
      const tried: unknown[] = []
      const docker = {
        buildImage: async (_: unknown, options: { buildkit: unknown }) => {
          tried.push(options.buildkit)
          throw new DockerError('bad-request', message, { facts: { step } })
        },
      }
      const control = { onProgress: () => {}, signal: AbortSignal.timeout(60_000) }
      const context = () => Readable.from([])
      await assert.rejects(buildImage(docker as never, context, { tag: 'a', buildkit }, control))
      return tried
    }
    const noFrontend = 'failed to resolve docker.io/docker/dockerfile:1'
    assert.deepEqual(await buildersTried('if-available', noFrontend), ['if-available', false])
    assert.deepEqual(await buildersTried(true, noFrontend), [true])
    assert.deepEqual(await buildersTried('if-available', noFrontend, 'Step 2/2'), ['if-available'])
    assert.deepEqual(await buildersTried('if-available', 'unknown instruction'), ['if-available'])
  })

  test('is the fallback when the classic builder is not available', () =>
    withFakeEngine(
      (socket, request) => {
        const isBuildKit = request.includes('version=2')
        socket.end(
          isBuildKit
            ? `${chunked('{"aux":{"ID":"sha256:00"}}\n')}0\r\n\r\n`
            : http(501, '{"message":"not implemented"}'),
        )
      },
      async ({ docker }) => {
        const control = { onProgress: () => {}, signal: AbortSignal.timeout(60_000) }
        const context = () => Readable.from([])
        assert.equal(await buildImage(docker, context, { tag: 'a' }, control), 'sha256:00')
      },
    ))

  test('with an undecodable trace is malformed', async () => {
    // Truncated, an unknown wire type, and an unterminated varint.
    for (const bytes of ['0a05', '0f', 'ffff']) {
      const aux = Buffer.from(bytes, 'hex').toString('base64')
      await withFakeEngine(
        noSessions(404, JSON.stringify({ id: 'moby.buildkit.trace', aux })),
        ({ docker }) => assert.rejects(docker.buildImage(Readable.from([]), options), malformed),
      )
    }
  })
})

test('a protobuf field of any length survives a round trip', () => {
  for (const length of [0, 127, 128, 20_000]) {
    const text = 'x'.repeat(length)
    assert.equal(getString(readFields(writeBytes(3, Buffer.from(text))), 3), text)
  }
})
