import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { type Column, renderTable } from '../../../src/cli/output/table.ts'
import { printable, printableLines } from '../../../src/lib/terminal/printable.ts'
import { createScreen, type Screen } from '../../../src/lib/terminal/screen.ts'
import { displayWidth, truncate, truncateMiddle } from '../../../src/lib/terminal/text-width.ts'
import { wrap } from '../../../src/lib/terminal/wrap.ts'

type Row = { name: string; state: string; image: string; reason: string }

const columns: Column<Row>[] = [
  { title: 'NAME', value: ({ name }) => name, rank: 0, minWidth: 10 },
  { title: 'STATE', value: ({ state }) => state, style: () => 'green', rank: 1 },
  { title: 'IMAGE', value: ({ image }) => image, rank: 3, minWidth: 10 },
  { title: 'REASON', value: ({ reason }) => reason, rank: 2, minWidth: 12, optional: true },
]

const row = (change: Partial<Row> = {}): Row => ({
  name: 'web',
  state: 'running',
  image: 'registry.example/team/my_web:1.2.3',
  reason: 'waits for role mysql',
  ...change,
})

const plain = (width?: number): Pick<Screen, 'columns' | 'paint'> => ({
  columns: width,
  paint: (_, text) => text,
})

const lines = (rows: Row[], width?: number): string[] =>
  renderTable(columns, rows, plain(width)).split('\n').slice(0, -1)

describe('a table', () => {
  test('is not truncated without a terminal', () => {
    assert.deepEqual(lines([row()]), [
      'NAME  STATE    IMAGE                               REASON',
      'web   running  registry.example/team/my_web:1.2.3  waits for role mysql',
    ])
  })

  test('is never wider than the screen, whatever the width', () => {
    const rows = [row(), row({ name: 'a'.repeat(70), reason: 'x'.repeat(300) }), row({ image: '' })]
    for (let width = 8; width <= 200; width++) {
      for (const line of lines(rows, width))
        assert.ok(displayWidth(line) <= width, `${width}: ${line}`)
    }
  })

  test('shrinks the least important column first', () => {
    const [, line] = lines([row()], 60)
    assert.match(
      line ?? '',
      /^web {3}running {2}registry\.ex…y_web:1\.2\.3 {2}waits for role mysql$/,
    )
  })

  test('drops the least important column if even its minimum width does not fit', () => {
    assert.deepEqual(lines([row()], 36), [
      'NAME  STATE    REASON',
      'web   running  waits for role mysql',
    ])
  })

  test('keeps an empty column that is not optional', () => {
    assert.match(lines([row({ image: '' })])[0] ?? '', /^NAME {2}STATE {4}IMAGE {2}REASON$/)
  })

  test('drops an empty optional column', () => {
    assert.deepEqual(lines([row({ image: 'a', reason: '' })]), [
      'NAME  STATE    IMAGE',
      'web   running  a',
    ])
  })

  test('escapes control characters in a value', () => {
    const [, line] = lines([row({ name: 'x\n\u001b[2J\u202e1.2.3.4 bank', reason: '' })])
    assert.match(line ?? '', /^x\\x0a\\x1b\[2J\\u\{202e\}1\.2\.3\.4 bank {2}running/)
  })

  test('never truncates a column whose overflow is "never"', () => {
    const never = columns.map((column) =>
      column.title === 'STATE' ? { ...column, overflow: 'never' } : column,
    )
    const rows = [row({ name: 'n'.repeat(50), state: 'backoff for now' })]
    for (let width = 27; width <= 120; width++) {
      const [, line] = renderTable(never as Column<Row>[], rows, plain(width)).split('\n')
      assert.match(line ?? '', / {2}backoff for now( |$)/, `${width}: ${line}`)
    }
  })

  test('moves sentences below their rows as soon as one of them does not fit', () => {
    const below = columns.map((column) =>
      column.title === 'REASON' ? { ...column, overflow: 'below' } : column,
    )
    const reason = 'image registry.example/team/my_web:1.2.3 is not here; next try in 3m'
    const rows = [row({ reason, image: 'a' }), row({ reason: '' }), row({ reason: 'short' })]
    const render = (width?: number) => renderTable(below as Column<Row>[], rows, plain(width))
    assert.equal(render(120).split('\n').length, 5)
    assert.ok(render(120).includes(`  ${reason}\n`))
    assert.deepEqual(render(60).split('\n').slice(0, 4), [
      'NAME  STATE    IMAGE',
      'web   running  a',
      '    image registry.example/team/my_web:1.2.3 is not here;',
      '    next try in 3m',
    ])
    for (let width = 8; width <= 120; width++) {
      const words = render(width).replace(/\s+/g, '')
      assert.ok(words.includes(reason.replace(/\s+/g, '')), `${width}: ${render(width)}`)
    }
  })

  test('aligns wide characters', () => {
    const [, first, second] = lines([row({ name: '日本' }), row({ name: 'abcd' })])
    assert.equal(
      displayWidth(first?.split('running')[0] ?? ''),
      displayWidth(second?.split('running')[0] ?? ''),
    )
    assert.equal(truncate('日本語', 5), '日本…')
  })
})

describe('text that is too long', () => {
  test('is truncated at its end, or in its middle for names', () => {
    assert.equal(truncate('the-database-08b7fd', 12), 'the-databas…')
    assert.equal(truncateMiddle('the-database-08b7fd', 12), 'the-da…8b7fd')
    assert.equal(truncateMiddle('日本語日本語', 8), '日本…語')
    for (let width = 0; width < 20; width++) {
      assert.ok(displayWidth(truncateMiddle('日a本b語c日d本e語', width)) <= width)
    }
  })

  test('is wrapped between words, or inside a word that is wider than the screen', () => {
    assert.deepEqual(wrap('a bc def', 4), ['a bc', 'def'])
    assert.deepEqual(wrap('see abcdefghij now', 4), ['see', 'abcd', 'efgh', 'ij', 'now'])
    assert.deepEqual(wrap('日本', 1), ['日', '本'])
    assert.deepEqual(wrap('', 10), [])
  })
})

describe('untrusted text', () => {
  test('can keep its newlines and tabs, but no other control characters', () => {
    assert.equal(printableLines('a\n\tb\r\u0007'), 'a\n\tb\\x0d\\x07')
    assert.equal(printable('tschüß 日本'), 'tschüß 日本')
  })
})

describe('a screen', () => {
  const terminal = { isTTY: true, columns: 100, write: () => true } as never
  const pipe = { write: () => true } as never

  test('shows colours on a terminal only, and never with NO_COLOR', () => {
    assert.equal(createScreen(terminal, {}).paint('red', 'x'), '\u001b[31mx\u001b[0m')
    assert.equal(createScreen(pipe, {}).paint('red', 'x'), 'x')
    assert.equal(createScreen(terminal, { NO_COLOR: '1' }).paint('red', 'x'), 'x')
    assert.equal(createScreen(terminal, { TERM: 'dumb' }).paint('red', 'x'), 'x')
    assert.equal(createScreen(pipe, { FORCE_COLOR: '1', NO_COLOR: '1' }).paint('red', 'x'), 'x')
    assert.notEqual(createScreen(pipe, { FORCE_COLOR: '1' }).paint('red', 'x'), 'x')
  })

  test('takes its width from COLUMNS, else from the terminal, else has none', () => {
    assert.equal(createScreen(terminal, { COLUMNS: '72' }).columns, 72)
    assert.equal(createScreen(terminal, { COLUMNS: 'x' }).columns, 100)
    assert.equal(createScreen(pipe, {}).columns, undefined)
  })
})
