import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { toJsonScreen } from '../../../src/lib/terminal/json-screen.ts'
import { createProgress } from '../../../src/lib/terminal/progress.ts'
import { createScreen, restyle, type Screen, warn } from '../../../src/lib/terminal/screen.ts'
import { withRollout } from '../../../src/operations/project/follow-project.ts'

const view = (name: string, state: string, more: object = {}) => {
  const ready = Number(state === 'ready')
  return { name, state, version: 'new', ready, wanted: 1, replicas: [], ...more }
}
const waiting = (name: string, what: string) =>
  view(name, 'starting', { replicas: [{ waiting_for: [what] }] })
const NAMES = Array.from({ length: 80 }, (_, index) => `s${index}`)
const FAILED = { version: 'old', trouble: { version: 'new', reason: 'exited with code 1' } }

/** The lines that remain of output which moves the cursor up and clears. */
const replay = (text: string): string[] => {
  const lines: string[] = []
  let row = 0
  for (const [part, count, code] of text.matchAll(/\u001b\[\??(\d*)(\w)|\n|[^\u001b\r\n]+/g)) {
    if (part === '\n') row++
    else if (code === 'A') row -= Number(count)
    else if (code === 'K') lines[row] = ''
    else if (code === 'J') lines.length = row
    else if (!code) lines[row] = (lines[row] ?? '') + part
  }
  return lines
}

/** A state of the project, a pause in milliseconds, or something to do meanwhile. */
type Step = object[] | number | ((lines: string[], err: Screen) => unknown)
type Setup = {
  window?: { columns: number; rows: number }
  env?: NodeJS.ProcessEnv
  released?: string[]
  adapt?(screen: Screen): Screen
}

const show = async (t: TestContext, setup: Setup, steps: Step[]) => {
  let [now, text] = [0, '']
  t.mock.method(performance, 'now', () => now)
  t.mock.timers.enable({ apis: ['setInterval'] })
  const write = (part: string) => {
    text += part
  }
  const output = Object.assign(setup.window ?? {}, { isTTY: Boolean(setup.window), write })
  const screen = createScreen(output as never, setup.env ?? {})
  const err = setup.adapt?.(screen) ?? screen
  const released = setup.released?.map((service) => ({ service, version: 'new' }))
  async function* states() {
    for (const step of steps) {
      if (Array.isArray(step)) yield { services: step, released } as never
      else if (typeof step === 'function') step(replay(text), err)
      else for (const end = now + step; now < end; now += 100) t.mock.timers.tick(100)
    }
  }
  const context = { err, signal: new AbortController().signal }
  await withRollout(['db'], createProgress(err), context, (follow) => follow(states()))
  return { text, lines: replay(text) }
}

describe('a rollout in a pipe', () => {
  test('has no line for a service that stays as it is', async (t) => {
    const state = (web: string) => [view('db', 'ready'), view('web', web)]
    const { lines } = await show(t, {}, [state('starting'), 9_000, state('ready')])
    assert.deepEqual(lines, ['web: starting', 'web: ready'])
  })

  test('has a few lines for 80 services, and the reason of a long wait', async (t) => {
    const { lines } = await show(t, { released: NAMES }, [
      NAMES.map((name) => waiting(name, 'its image')),
      1_000,
      NAMES.map((name, index) => (index ? view(name, 'ready') : waiting(name, 'db'))),
      60_000,
      NAMES.map((name) => view(name, 'ready')),
    ])
    assert.deepEqual(lines, [`${NAMES.slice(1).join(', ')}: ready`, 's0: waits for db'])
  })

  test('tells a failure at once, and does not call its rollback ready', async (t) => {
    const steps = ['updating', 'ready'].map((state) => [view('web', state, FAILED)])
    const { lines } = await show(t, { released: ['web'] }, steps)
    assert.deepEqual(lines, ['web: rolling back: exited with code 1', 'web: rolled back'])
  })

  test('does not take the failure of an earlier command for its own', async (t) => {
    const steps = ['starting', 'ready'].map((state) => [view('web', state, FAILED)])
    assert.deepEqual((await show(t, {}, steps)).lines, ['web: starting', 'web: ready'])
  })

  test('does not print a line per megabyte of an image', async (t) => {
    const steps = NAMES.flatMap((_, mb) => [[waiting('web', `image (${mb} of 80 MB)`)], 200])
    assert.deepEqual((await show(t, {}, [...steps, [view('web', 'ready')]])).lines, [
      'web: waits for image (0 of 80 MB)',
      'web: waits for image (50 of 80 MB)',
      'web: ready',
    ])
  })

  test('has a record for each step of each service with --progress json', async (t) => {
    const steps = ['starting', 'ready'].map((state) => [view('a', state), view('b', state)])
    const { lines } = await show(t, { released: ['a', 'b'], adapt: toJsonScreen }, steps)
    const messages = lines.map((line) => JSON.parse(line).msg)
    assert.deepEqual(messages, ['a: starting', 'b: starting', 'a: ready', 'b: ready'])
  })
})

describe('a rollout on a terminal', () => {
  const window = () => ({ columns: 60, rows: 6 })
  const START = [[view('web', 'starting')], 200, [view('web', 'ready')]]

  test('leaves a row for each service, below what was written meanwhile', async (t) => {
    const { lines } = await show(t, { window: window() }, [
      [view('db', 'ready'), view('web', 'starting'), view('api', 'updating')],
      1_000,
      (live) => assert.match(`${live[1]}`, /^[⠀-⣿] web {2}0\/1 {3}0s {2}starting$/),
      (_, err) => createProgress(err).update('starting the node'),
      (_, err) => warn(err, 'careful'),
      500,
      (_, err) => err.write('half a'),
      500,
      (_, err) => err.pass(Buffer.from(' line\n')),
      [view('db', 'ready'), view('web', 'ready'), view('api', 'ready', FAILED)],
      3_000,
    ])
    assert.deepEqual(lines, [
      'warning: careful',
      'half a line',
      '✔ db   1/1       ready',
      '✔ web  1/1   2s  ready',
      '✘ api  1/1   2s  rolled back',
    ])
  })

  test('shows the unfinished services in a low window, and in the end all', async (t) => {
    const { lines } = await show(t, { window: window(), released: NAMES }, [
      NAMES.map((name, index) => view(name, index < 70 ? 'ready' : 'starting')),
      100,
      (live) => assert.match(`${live}`, /^. s70.*s71.*s72[^,]*, +77 more: 7 in progress, 70 done$/),
      NAMES.map((name) => view(name, 'ready')),
    ])
    assert.equal(lines.filter((line) => line.startsWith('✔')).length, 80)
  })

  test('fits a narrow window, and marks what has not finished', async (t) => {
    const steps = [[waiting('a-very-long-name-1', 'db to be healthy')]]
    const { lines } = await show(t, { window: { columns: 28, rows: 6 } }, steps)
    assert.deepEqual(lines, ['… a-ve…me-1  waits for db …'])
  })

  test('also clears the lines that a resize has wrapped', async (t) => {
    const size = window()
    const resize = () => Object.assign(size, { columns: 20 })
    const { text } = await show(t, { window: size }, [...START, resize])
    assert.ok(text.includes('\u001b[2A'))
  })

  test('has no colours with NO_COLOR, and never hides the cursor', async (t) => {
    const { text } = await show(t, { window: window(), env: { NO_COLOR: '1' } }, START)
    assert.doesNotMatch(text, /\[\d+m|\?25l/)
  })

  test('is plain lines with TERM=dumb', async (t) => {
    const { text } = await show(t, { window: window(), env: { TERM: 'dumb' } }, START)
    assert.equal(text, 'web: starting\nweb: ready\n')
  })

  test('is silent with --progress quiet', async (t) => {
    const adapt = (screen: Screen) => restyle(screen, { hidesProgress: true })
    assert.equal((await show(t, { window: window(), adapt }, START)).text, '')
  })
})
