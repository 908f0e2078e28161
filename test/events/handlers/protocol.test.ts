import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { parseModuleMessage } from '../../../src/events/handlers/module/parse-module-message.ts'
import { createLineReader } from '../../../src/events/handlers/module/protocol.ts'

describe('a message from a module', () => {
  test('is accepted when it is valid', () => {
    for (const message of [
      { type: 'ready', keys: ['user:a'] },
      { type: 'pong' },
      { type: 'done', seq: 1 },
      { type: 'done', seq: 1, answer: 'aGk=' },
      { type: 'done', seq: 1, error: 'x' },
      { type: 'call', id: 1, method: 'raise', args: ['a'] },
      { type: 'cancel', id: 1 },
      { type: 'broken', message: 'x' },
    ]) {
      assert.deepEqual(parseModuleMessage(JSON.stringify(message)), message)
    }
  })

  test('is rejected when it is invalid', () => {
    for (const line of [
      '',
      'x',
      '1',
      'null',
      '[]',
      '{}',
      '{"type":"ready"}',
      '{"type":"done"}',
      '{"type":"done","seq":"1"}',
      '{"type":"done","seq":1,"answer":1}',
      '{"type":"ready","keys":[1]}',
      '{"type":"call","id":1,"method":"raise"}',
      JSON.stringify({ type: 'ready', keys: Array.from({ length: 2_000 }, () => 'start') }),
      JSON.stringify({ type: 'ready', keys: ['x'.repeat(1_000)] }),
    ]) {
      assert.throws(() => parseModuleMessage(line), { code: 'wire' }, line)
    }
  })
})

describe('the line reader', () => {
  test('yields whole lines, however the bytes are split', () => {
    const bytes = Buffer.from('one\n\nzwö\nthree')
    for (let size = 1; size <= bytes.length; size++) {
      const lines: string[] = []
      const read = createLineReader(100, (line) => lines.push(line))
      for (let offset = 0; offset < bytes.length; offset += size)
        assert.ok(read(bytes.subarray(offset, offset + size)))
      assert.deepEqual(lines, ['one', '', 'zwö'])
    }
  })

  test('rejects a line that is too long, terminated or not', () => {
    assert.equal(createLineReader(3, () => {})(Buffer.from('four\n')), false)
    assert.equal(createLineReader(3, () => {})(Buffer.from('four')), false)
    const read = createLineReader(3, () => {})
    assert.ok(read(Buffer.from('tw')))
    assert.equal(read(Buffer.from('o2\n')), false)
  })
})
