import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { decode, encode } from '@msgpack/msgpack'
import { decodeValues, encodeRequest } from '../../../src/drivers/serf/codec.ts'
import { join } from '../../../src/drivers/serf/commands/join.ts'
import { listKeys } from '../../../src/drivers/serf/commands/keys.ts'
import { members } from '../../../src/drivers/serf/commands/members.ts'
import { query } from '../../../src/drivers/serf/commands/query.ts'
import { stats } from '../../../src/drivers/serf/commands/stats.ts'
import { stream } from '../../../src/drivers/serf/commands/stream.ts'
import { captured, capturedOld } from './captured.ts'

const chunks = async function* (...parts: Uint8Array[]) {
  yield* parts
}

const collect = async (...parts: Uint8Array[]): Promise<unknown[]> => {
  const values: unknown[] = []
  for await (const value of decodeValues(chunks(...parts))) values.push(value)
  return values
}

/** Decodes a captured response and parses its body. */
const parseBody = async (parse: (body: unknown) => unknown, ...parts: Uint8Array[]) =>
  parse((await collect(...parts))[1])

const payload = Uint8Array.from({ length: 256 }, (_, index) => index)
const member = {
  name: 'p1',
  addr: '127.0.0.1',
  port: 21001,
  tags: { __proto__: null, longtag: 'x'.repeat(60) },
  status: 'alive',
}
const user = { type: 'user', name: 'n'.repeat(40), ltime: 1, payload, coalesce: false }
const keyReply = {
  messages: { __proto__: null, p1: 'Keyring is empty (encryption not enabled)' },
  keys: { __proto__: null },
  numNodes: 1,
  numErr: 1,
  numResp: 1,
}

const cases: [string, Buffer, (body: unknown) => unknown, unknown][] = [
  ['members', captured.members, members.response!, [member]],
  ['members of the old msgpack', capturedOld.members, members.response!, [member]],
  ['a user event', captured.userEvent, stream.record, user],
  ['a user event of the old msgpack', capturedOld.userEvent, stream.record, user],
  [
    'a query event',
    captured.queryEvent,
    stream.record,
    { type: 'query', id: 1, name: 'q', ltime: 1, payload: new Uint8Array(0) },
  ],
  [
    'the end of a query',
    captured.queryDone,
    query.record,
    { type: 'done', from: '', payload: new Uint8Array(0) },
  ],
  ['list-keys', captured.listKeys, listKeys.response!, keyReply],
  [
    'stats',
    captured.stats,
    stats.response!,
    {
      __proto__: null,
      event_handlers: { __proto__: null },
      agent: { __proto__: null, name: 'p1' },
      serf: { __proto__: null, members: '1', encrypted: 'false' },
    },
  ],
  ['a failed join', captured.join, join.response!, 0],
]

describe('a response captured from serf', () => {
  for (const [name, bytes, parse, expected] of cases) {
    test(`${name} decodes the same wherever it is split`, async () => {
      for (let cut = 0; cut <= bytes.length; cut += 1) {
        const parsed = await parseBody(parse, bytes.subarray(0, cut), bytes.subarray(cut))
        assert.deepStrictEqual(parsed, expected, `cut at ${cut}`)
      }
      const single = Array.from(bytes, (_, index) => bytes.subarray(index, index + 1))
      await parseBody(parse, ...single)
    })

    test(`${name} yields no body before its last byte`, async () => {
      for (let length = 0; length < bytes.length; length += 1) {
        assert.ok((await collect(bytes.subarray(0, length))).length < 2, `after ${length} bytes`)
      }
    })
  }

  test('can be followed by another in the same chunk', async () => {
    const values = await collect(Buffer.concat([captured.handshake, captured.members]))
    assert.equal(values.length, 3)
  })
})

describe('decoding', () => {
  test('copies a payload out of the input buffer', async () => {
    const bytes = Buffer.from(captured.userEvent)
    const parsed = (await parseBody(stream.record, bytes)) as typeof user
    bytes.fill(0)
    assert.deepEqual(parsed.payload, payload)
  })

  test('keeps tags named __proto__ and constructor, and tolerates invalid UTF-8', async () => {
    const modified = captured.members
      .toString('latin1')
      .replace(
        /\xa4Tags.*$/s,
        '\xa4Tags\x83\xa9__proto__\xa1a\xabconstructor\xa1b\xa2\xff\xfe\xa1\xff',
      )
    const parsed = (await parseBody(members.response!, Buffer.from(modified, 'latin1'))) as [
      typeof member,
    ]
    assert.deepEqual(Object.entries(parsed[0].tags), [
      ['__proto__', 'a'],
      ['constructor', 'b'],
      ['\ufffd\ufffd', '\ufffd'],
    ])
    assert.equal(Object.getPrototypeOf(parsed[0].tags), null)
  })

  test("turns a member's invalid address into an empty string", async () => {
    const modified = captured.members
      .toString('latin1')
      .replace('\xc4\x04\x7f\x00\x00\x01', '\xc4\x01\x7f')
    const parsed = (await parseBody(members.response!, Buffer.from(modified, 'latin1'))) as [
      typeof member,
    ]
    assert.equal(parsed[0].addr, '')
  })

  test('accepts a logical clock at the end of its range', async () => {
    const maxClock = captured.queryEvent
      .toString('latin1')
      .replace('LTime\x01', `LTime\xcf${'\xff'.repeat(8)}`)
    const parsed = await parseBody(stream.record, Buffer.from(maxClock, 'latin1'))
    assert.equal((parsed as { ltime: number }).ltime, 2 ** 64)
  })

  for (const [description, latin1] of [
    ['a string of 4 GB', '\xdb\xff\xff\xff\xff'],
    ['bytes of 4 GB', '\xc6\xff\xff\xff\xff'],
    ['a list of 4 billion', '\xdd\xff\xff\xff\xff'],
    ['a map of 4 billion', '\xdf\xff\xff\xff\xff'],
    ['an extension of 4 GB', '\xc9\xff\xff\xff\xff\x01'],
    ['a map key of 4 GB', '\x81\xdb\xff\xff\xff\xff'],
    ['a type byte that msgpack does not define', '\xc1'],
    ['a map with a list for a key', '\x81\x91\x01\x01'],
  ]) {
    test(`rejects ${description} immediately`, async () => {
      await assert.rejects(collect(Buffer.from(latin1!, 'latin1')), { code: 'malformed' })
    })
  }

  test('rejects a value that exceeds the limit in small chunks', async () => {
    const source = async function* () {
      yield Buffer.from([0xdc, 0xff, 0xff])
      for (;;) yield Buffer.from('\xa9123456789', 'latin1')
    }
    await assert.rejects(
      async () => {
        for await (const _ of decodeValues(source(), 5_000))
          assert.fail('no value is complete here')
      },
      { code: 'malformed', message: /over 5000 bytes/ },
    )
  })

  test('applies the limit to each value separately', async () => {
    const value = encode('x'.repeat(100))
    const source = async function* () {
      for (let index = 0; index < 100; index += 1) yield value
    }
    let count = 0
    for await (const _ of decodeValues(source(), 500)) count += 1
    assert.equal(count, 100)
  })

  test('rethrows an error of the source', async () => {
    const source = async function* () {
      yield captured.handshake
      throw new Error('wire cut')
    }
    await assert.rejects(
      async () => {
        for await (const _ of decodeValues(source()));
      },
      { message: 'wire cut' },
    )
  })
})

describe('encoding', () => {
  test('writes only a header for a command without a body', () => {
    assert.deepEqual(decode(encodeRequest('members', 7)), { Command: 'members', Seq: 7 })
  })

  test('writes payloads as bytes and strings as UTF-8', async () => {
    const [, body] = await collect(
      encodeRequest('event', 1, { Name: 'ü', Payload: payload, Coalesce: false }),
    )
    assert.deepEqual(Object.keys(body as object), [':Name', ':Payload', ':Coalesce'])
    const fields = body as Record<string, Uint8Array>
    assert.deepEqual(new Uint8Array(fields[':Payload']!), payload)
    assert.equal(Buffer.from(fields[':Name']!).toString(), 'ü')
  })
})
