import assert from 'node:assert/strict'
import { PassThrough } from 'node:stream'
import { describe, test } from 'node:test'
import { renderFrame, withFullScreen } from '../../../src/cli/output/full-screen.ts'
import { createScreen } from '../../../src/lib/terminal/screen.ts'

const ENTERED = '\u001b[?1049h\u001b[?25l\u001b[?7l'
const LEFT = '\u001b[?7h\u001b[?25h\u001b[?1049l'

/** A terminal that records each write and each change of raw mode. */
const terminal = () => {
  const writes: string[] = []
  const raw: boolean[] = []
  const output = { isTTY: true, columns: 80, rows: 24, write: (text: string) => writes.push(text) }
  const input = Object.assign(new PassThrough(), {
    isTTY: true,
    setRawMode: (on: boolean) => raw.push(on),
  })
  return { writes, raw, input, stdin: input, out: createScreen(output as never, {}) }
}

const untilAborted = (signal: AbortSignal): Promise<void> =>
  new Promise((resolve) => signal.addEventListener('abort', () => resolve()))

describe('a frame', () => {
  test('overwrites the previous frame, and clears the rest of it', () => {
    assert.equal(
      renderFrame('one\ntwo\n', { columns: 80, rows: 24 }),
      '\u001b[H\u001b[Kone\r\n\u001b[Ktwo\u001b[J',
    )
  })

  test('never scrolls: lines that do not fit are counted', () => {
    const lines = Array.from({ length: 30 }, (_, index) => `line ${index}`).join('\n')
    const frameLines = renderFrame(lines, { columns: 80, rows: 10 }).split('\r\n')
    assert.equal(frameLines.length, 10)
    assert.match(frameLines[8] ?? '', /line 8$/)
    assert.match(frameLines[9] ?? '', /… 21 more lines/)
    assert.equal(renderFrame(lines, { columns: 80, rows: 30 }).split('\r\n').length, 30)
  })
})

describe('the terminal', () => {
  for (const key of ['q', 'Q', '\u0003', '\u0004']) {
    test(`is restored at ${JSON.stringify(key)}, and not before`, async () => {
      const { writes, raw, input, ...rest } = terminal()
      const ended = withFullScreen(
        { ...rest, signal: new AbortController().signal },
        async (draw, quit) => {
          draw('x')
          input.write('another key')
          assert.equal(quit.aborted, false)
          input.write(key)
          await untilAborted(quit)
        },
      )
      await ended
      assert.equal(writes[0], ENTERED)
      assert.equal(writes.at(-1), LEFT)
      // One write per frame, so that nothing flickers.
      assert.equal(writes.length, 3)
      assert.deepEqual(raw, [true, false])
    })
  }

  test('is restored after a signal, and after an error', async () => {
    const first = terminal()
    const stop = new AbortController()
    await withFullScreen({ ...first, signal: stop.signal }, async (_, quit) => {
      setImmediate(() => stop.abort())
      await untilAborted(quit)
    })
    const second = terminal()
    const failing = withFullScreen({ ...second, signal: stop.signal }, async () => {
      throw new Error('broken')
    })
    await assert.rejects(failing, /broken/)
    for (const { writes, raw } of [first, second]) {
      assert.equal(writes.at(-1), LEFT)
      assert.deepEqual(raw, [true, false])
    }
  })

  test('does not read keys from an input that is not a terminal', async () => {
    const { raw, writes, ...rest } = terminal()
    rest.stdin.isTTY = false
    await withFullScreen({ ...rest, signal: new AbortController().signal }, async (draw) =>
      draw('x'),
    )
    assert.deepEqual(raw, [])
    assert.equal(writes.at(-1), LEFT)
  })
})
