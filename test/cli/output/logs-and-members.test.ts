import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { hideFormerMembers } from '../../../src/cli/commands/inspect/members.ts'
import {
  formatAnswer,
  parseTags,
  stripSuccessSuffix,
} from '../../../src/cli/commands/node/query.ts'
import { createLogPrinter } from '../../../src/cli/logs/printer.ts'
import { createLineSplitter } from '../../../src/drivers/docker/log-lines.ts'
import type { SerfMember } from '../../../src/drivers/serf/client.ts'
import { toMemberView } from '../../../src/operations/inspect/list-members.ts'
import { renderAgentLine } from '../../../src/operations/logs/agent-line.ts'
import { createProgramLineFormatter } from '../../../src/operations/logs/program-line.ts'
import { formatPorts } from '../../../src/views/text/format.ts'

const plain = { paint: (_: unknown, text: string): string => text, colours: false }

describe('log lines', () => {
  const T = '2024-05-01T10:00:00.123456789Z'
  const bytes = Buffer.from(`${T} first ä\r\n${T} \nno time here\n${T} last`)

  test('are the same wherever the byte stream is split', () => {
    const read = (size: number) => {
      const splitter = createLineSplitter()
      const lines = []
      for (let at = 0; at < bytes.length; at += size) {
        lines.push(...splitter.push('stdout', bytes.subarray(at, at + size)))
      }
      return [...lines, ...splitter.end()]
    }
    const whole = read(bytes.length)
    assert.deepEqual(
      whole.map(({ time, text }) => [time, text]),
      [
        [T, 'first ä'],
        [T, ''],
        ['', 'no time here'],
        [T, 'last'],
      ],
    )
    for (let size = 1; size < 20; size++) assert.deepEqual(read(size), whole)
  })

  test('of one stream are not broken up by the other', () => {
    const splitter = createLineSplitter()
    assert.deepEqual(splitter.push('stdout', Buffer.from('out')), [])
    assert.deepEqual(
      splitter.push('stderr', Buffer.from('err\n')).map(({ text }) => text),
      ['err'],
    )
    assert.deepEqual(
      splitter.push('stdout', Buffer.from('put\n')).map(({ text }) => text),
      ['output'],
    )
  })

  test('of the agent are rendered as text, and other lines stay unchanged', () => {
    const line = { level: 'warn', time: 'x', msg: 'peer down', peer: 'db', why: 'no route', n: 3 }
    assert.equal(
      renderAgentLine(JSON.stringify(line), plain),
      'warn  peer down peer=db why="no route" n=3',
    )
    for (const text of ['plain', '{"level":1}', '{broken', 'null']) {
      assert.equal(renderAgentLine(text, plain), text)
    }
    assert.equal(renderAgentLine('\tat main \u001b[31mred', plain), '\tat main red')
  })

  test('of the agent omit fields that repeat the message', () => {
    const reason = 'image shop is not here'
    const line = { level: 'warn', msg: `child a: ${reason}`, child: 'a', reason, container: 'x1' }
    assert.equal(
      renderAgentLine(JSON.stringify(line), plain),
      `warn  child a: ${reason} child=a container=x1`,
    )
  })

  test('are prefixed with their source, in at most a third of the terminal', () => {
    const render = (columns?: number): string[] => {
      const lines: string[] = []
      const out = { ...plain, columns, print: (text = '') => lines.push(text) } as never
      const printer = createLogPrinter({ out, err: out }, {}, false)
      const sources = [
        { containerId: '1', node: 'web-123456' },
        { containerId: '2', node: 'the-database-of-the-shop-08b7fd', child: 'mysql' },
      ]
      for (const source of sources) printer.announce(source)
      for (const source of sources) {
        void printer.print([{ source, stream: 'stdout', time: '', text: 'hello' }])
      }
      return lines
    }
    assert.deepEqual(render(80), [
      'web-123456                 | hello',
      'the-database-…08b7fd/mysql | hello',
    ])
    assert.deepEqual(render(), [
      'web-123456                            | hello',
      'the-database-of-the-shop-08b7fd/mysql | hello',
    ])
  })

  test('of a program look as in docker logs, with harmful sequences escaped', () => {
    const table: [text: string, coloured: string, plain?: string][] = [
      ['\tat Main.run(Main.java:12)', '\tat Main.run(Main.java:12)'],
      ['\x1b[32minfo\x1b[39m: up', '\x1b[32minfo\x1b[39m: up', 'info: up'],
      ['\x1b[1;38;5;9mx', '\x1b[1;38;5;9mx\x1b[0m', 'x'],
      ['\x1b[01;31m\x1b[Kx\x1b[m\x1b[K', '\x1b[01;31mx\x1b[m', 'x'],
      ['a\x1b[2J\x1b[Hb\x07\rc\x9b1A', 'a\\x1b[2J\\x1b[Hb\\x07\\x0dc\\x9b1A'],
      ['\x1b]0;title\x07', '\\x1b]0;title\\x07'],
      ['👩\u200d🚀 \ue0b0 \u202eabc', '👩\u200d🚀 \ue0b0 \\u{202e}abc'],
    ]
    for (const [text, coloured, without = coloured] of table) {
      assert.equal(createProgramLineFormatter(true)(text), coloured)
      assert.equal(createProgramLineFormatter(false)(text), without)
    }
  })

  test('of a program keep a colour across lines without leaking it to others', () => {
    const format = createProgramLineFormatter(true)
    const lines = ['\x1b[1m\x1b[31mError', '\tat x', 'end\x1b[39m', 'bold\x1b[22m', 'plain']
    assert.deepEqual(lines.map(format), [
      '\x1b[1m\x1b[31mError\x1b[0m',
      '\x1b[1;31m\tat x\x1b[0m',
      '\x1b[1;31mend\x1b[39m\x1b[0m',
      '\x1b[1mbold\x1b[22m',
      'plain',
    ])
    format('\x1b[38;2;1;2;3;44m')
    assert.equal(format('x'), '\x1b[38;2;1;2;3;44mx\x1b[0m')
    assert.equal(format('\x1b[0;4mx\x1b[24m'), '\x1b[38;2;1;2;3;44m\x1b[0;4mx\x1b[24m')
  })
})

const member = (change: Partial<SerfMember> = {}): SerfMember => ({
  name: 'web-1.abcdef',
  addr: '172.17.0.2',
  port: 7946,
  status: 'alive',
  tags: {
    name: 'web-1',
    role: 'web',
    ip: '172.17.0.2',
    serf_port: '7946',
    service: '172.17.0.2',
    service_port: '0',
    ports: '80t8080|53u53',
    timestamp: '1700000000.5',
  },

  ...change,
})

describe('a member', () => {
  test('has the field names of NodeInfo', () => {
    assert.deepEqual(toMemberView(member()), {
      id: 'web-1.abcdef',
      name: 'web-1',
      role: 'web',
      status: 'alive',
      serf_ip: '172.17.0.2',
      serf_port: '7946',
      service_ip: '172.17.0.2',
      service_port: '0',
      ports: { '53/udp': ['53'], '80/tcp': ['8080'] },
      timestamp: '1700000000.5',
    })
    assert.equal(
      formatPorts({ '53/udp': ['53'], '80/tcp': ['8080', '80'] }),
      '53/udp, 8080->80, 80',
    )
  })

  test('with more ports than its tags hold shows how many more', () => {
    const tags = { ...member().tags, more_ports: '97.abcdefgh' }
    const { ports, more_ports } = toMemberView(member({ tags }))
    assert.equal(more_ports, 97)
    assert.equal(formatPorts(ports, more_ports), '53/udp, 8080->80 and 97 more')
  })

  test('is listed even without a service, or if it is a plain Serf agent', () => {
    const { service_ip, role, serf_ip } = toMemberView(member({ tags: {} }))
    assert.deepEqual([service_ip, role, serf_ip], [undefined, 'no_role', '172.17.0.2'])
  })

  test('that left or has restarted is only counted on a terminal', () => {
    const entry = (name: string, status: SerfMember['status'], at: number) =>
      toMemberView(member({ name: `${name}.00000${at}`, status, tags: { ...member().tags, name } }))
    const [web, db] = [entry('web', 'alive', 1), entry('db', 'failed', 2)]
    assert.deepEqual(hideFormerMembers([web, db]), { current: [web, db] })
    const { current, footer } = hideFormerMembers([
      entry('web', 'failed', 3),
      web,
      entry('old', 'left', 4),
      db,
      entry('old', 'left', 5),
    ])
    assert.deepEqual(current, [web, db])
    assert.equal(
      footer,
      'not listed: 2 left (--status left), 1 restarted since (--status unreachable)',
    )
  })

  test('with control characters in its tags is listed, escaped and marked', () => {
    const entry = toMemberView(
      member({ tags: { ...member().tags, role: 'x\n1.2.3.4 bank\u001b[2J', ip: '127.0.0.1\n' } }),
    )
    for (const text of Object.values(entry)) assert.doesNotMatch(String(text), /[\n\u001b]/)
    assert.ok(entry.refused)
  })
})

describe('a query', () => {
  test('strips only the SUCCESS suffix of the 2015 Serfnode from its answers', () => {
    assert.equal(stripSuccessSuffix('{"ip":"1"}\n\nSUCCESS'), '{"ip":"1"}')
    assert.equal(stripSuccessSuffix('x\nSUCCESS'), 'x')
    for (const text of ['SUCCESS', 'a SUCCESS', 'x\n\nERROR', 'SUCCESS\nx']) {
      assert.equal(stripSuccessSuffix(text), text)
    }
  })

  test('prints an answer without its trailing newline, and with control characters escaped', () => {
    assert.equal(formatAnswer({ payload: '0.1 0.2\n' }), '0.1 0.2')
    assert.equal(formatAnswer({ payload: 'a\nb\u001b[2J\n' }), 'a\nb\\x1b[2J')
    assert.equal(formatAnswer({ payload_base64: '//4=' }), 'base64 //4=')
  })

  test('takes tags as key=value, split at the first =', () => {
    assert.deepEqual(parseTags(['zone=eu', 'x=a=b']), { zone: 'eu', x: 'a=b' })
    for (const wrong of ['zone', '=eu', 'zone='])
      assert.throws(() => parseTags([wrong]), /KEY=VALUE/)
  })
})
