import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { HostClient } from '../../../src/connect/api/host-client.ts'
import { noAnswer } from '../../../src/connect/api/node-error.ts'
import type { OperationContext } from '../../../src/operations/context.ts'
import { awaitJoined } from '../../../src/operations/deploy/await-joined.ts'

/** Waits for the only host of a cluster, whose node drops the requests with these numbers. */
const awaitDropping = async (...dropped: number[]): Promise<string> => {
  let requests = 0
  const answer = async () => {
    if (dropped.includes(++requests)) throw noAnswer('lost', 'socket hang up')
    return { self: 'h1', members: [] }
  }
  const lines: string[] = []
  const err = {
    line: (text: string) => lines.push(text),
    print: (text: string) => lines.push(text),
    paint: (_: string, text: string) => text,
  }
  await awaitJoined(
    {
      added: { hosts: answer, get: answer } as unknown as HostClient,
      localHost: undefined,
      joins: {},
    },
    { err, signal: new AbortController().signal } as unknown as OperationContext,
  )
  return lines.join('\n')
}

describe('waiting for a new host', () => {
  test('goes on if its agent restarts during a request', async () => {
    for (const request of [1, 2]) assert.match(await awaitDropping(request), /no other host is up/)
  })

  test('fails if its node drops the repeated request too', () =>
    assert.rejects(awaitDropping(1, 2), /socket hang up/))
})
