import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { type RecordedStep, renderRecording } from '../../scripts/recording/render-recording.ts'
import { toTerminalLines } from '../../scripts/recording/terminal-lines.ts'

describe('the lines that stay on a terminal', () => {
  const texts = (output: string, columns = 80): string[] =>
    toTerminalLines(output, columns).map((spans) => spans.map(({ text }) => text).join(''))

  test('keep their colours and empty lines', () => {
    assert.deepEqual(toTerminalLines('web \x1b[32mrunning\x1b[0m 2\r\n\r\nend\r\n', 80), [
      [{ text: 'web ' }, { text: 'running', style: 'green' }, { text: ' 2' }],
      [],
      [{ text: 'end' }],
    ])
  })

  test('lack a progress message that was cleared', () => {
    assert.deepEqual(texts('pulling nginx\r\x1b[Kdone\r\nwaiting\r\x1b[K'), ['done'])
  })

  test('have only the last state of a block that was redrawn', () => {
    const output = 'plan\r\nweb 0 of 2\r\ndb 0 of 1\r\n\r\x1b[2A\x1b[Kready\r\n\x1b[J'
    assert.deepEqual(texts(output), ['plan', 'ready'])
  })

  test('wrap at the edge, unless the command has turned that off', () => {
    assert.deepEqual(texts('abcdef\r\n\x1b[?7labcdef\r\n\x1b[?7habcd\r\n', 4), [
      'abcd',
      'ef',
      'abcf',
      'abcd',
    ])
  })

  test('are not guessed after an unknown control sequence', () => {
    for (const output of ['\x1b[H', '\x1b[7m', '\b'])
      assert.throws(() => texts(output), /unknown control sequence/)
  })
})

describe('the picture of a recording', () => {
  const STEPS: RecordedStep[] = [
    {
      type: 'command',
      atMs: 0,
      endMs: 9_400,
      text: 'serfnode up',
      output: [[{ text: 'ready', style: 'green' }]],
    },
    { type: 'event', atMs: 64_600, text: 'h2 loses power' },
    {
      type: 'command',
      atMs: 70_000,
      endMs: 71_000,
      text: 'serfnode ps',
      output: [[{ text: 'web.1  h3' }]],
    },
  ]
  const svg = renderRecording({
    caption: 'Waits are shortened',
    description: 'A deploy',
    steps: STEPS,
  })

  test('has the caption, and each line in its order, with the real times at which its step began and ended', () => {
    const texts = [...svg.matchAll(/<text.*?>(.*?)<\/text>/g)].map(([, markup = '']) =>
      markup.replace(/<.*?>/g, ''),
    )
    assert.deepEqual(texts.filter(Boolean), [
      'Waits are shortened',
      ...['$ serfnode up', '0:00', 'ready', '0:09'],
      ...['# h2 loses power', '1:05'],
      ...['$ serfnode ps', '1:10', 'web.1  h3', '1:11'],
    ])
  })

  test('shows the lines one after the other, and then rests on the last screen', () => {
    const starts = [...svg.matchAll(/0%\{opacity:0\}([\d.]+)%/g)].map(([, at]) => Number(at))
    assert.deepEqual(
      starts,
      starts.toSorted((a, b) => a - b),
    )
    assert.equal(new Set(starts).size, 5)
    assert.equal(starts.at(-1)! < 70, true)
  })

  test('neither moves nor hides a line for a viewer who prefers reduced motion', () => {
    const still = svg.replace(/@media \(prefers-reduced-motion:no-preference\)\{.*\}<\/style>/s, '')
    assert.doesNotMatch(still, /animation/)
    assert.deepEqual(still.match(/\.\w+\{[^}]*opacity:0/g), ['.cover{fill:#0d1117;opacity:0'])
  })

  test('escapes all text', () => {
    const text = `</text><script>"a" & 'b'\x07`
    const output = [[{ text }, { text, style: 'red' as const }]]
    const steps: RecordedStep[] = [
      { type: 'command', atMs: 0, endMs: 9_400, text, output },
      { type: 'event', atMs: 0, text },
    ]
    const picture = renderRecording({ caption: text, description: text, steps })
    const escaped = '&#60;/text&#62;&#60;script&#62;&#34;a&#34; &#38; &#39;b&#39;\uFFFD'
    assert.equal(picture.split(escaped).length - 1, 6)
    assert.doesNotMatch(picture, /<script/)
  })
})
