import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { jsonLines } from '../../../src/drivers/docker/transport/json-lines.ts'
import { allSplits, collect, malformed, toChunks } from './fake-engine.ts'

describe('JSON lines', () => {
  test('parse the same wherever they are split, ignoring blank lines and CRLF', async () => {
    const bytes = Buffer.from('{"a":"é\\n"}\r\n\n{"b":2}\n{"c":3}')
    for (const parts of allSplits(bytes)) {
      assert.deepEqual(await collect(jsonLines(toChunks(...parts), 'read')), [
        { a: 'é\n' },
        { b: 2 },
        { c: 3 },
      ])
    }
  })

  test('that are truncated, not JSON, not objects or too long are malformed', async () => {
    for (const text of ['{"a":1}\n{"b', 'oops\n', '[1]\n"x"\n', 'null\n']) {
      await assert.rejects(collect(jsonLines(toChunks(Buffer.from(text)), 'read')), malformed)
    }
    const long = toChunks(Buffer.from(`{"a":"${'x'.repeat(5 << 20)}`), Buffer.from('"}\n'))
    await assert.rejects(collect(jsonLines(long, 'read')), malformed)
  })
})
