import type { Writable } from 'node:stream'
import { printable, printableLines } from './printable.ts'

const STYLE_CODES = {
  bold: 1,
  dim: 2,
  red: 31,
  green: 32,
  yellow: 33,
  blue: 34,
  magenta: 35,
  cyan: 36,
}
export type Style = keyof typeof STYLE_CODES

/** A command's stdout or stderr, with its capabilities. */
export type Screen = {
  isTty: boolean
  /** A terminal that can ask questions, but cannot move its cursor. */
  isDumb?: boolean
  /** Whether colours are enabled. */
  colours: boolean
  /** Whether the user asked for no progress messages. */
  hidesProgress?: boolean
  /** Prints an object as one line. Only the stderr of `--progress json` has it. */
  record?(fields: object): void
  /** The current width; undefined if this is not a terminal, and then nothing is truncated. */
  readonly columns: number | undefined
  /** The current height. */
  readonly rows: number | undefined
  write(text: string): void
  /** Writes raw bytes; resolves when the reader can take more. */
  pass(bytes: Uint8Array): Promise<void>
  /** One line, with all that could control a terminal escaped. */
  line(text?: string): void
  /** Lines as they are, for JSON, values and painted text. Whatever comes from elsewhere must be `printable`. */
  print(text: string): void
  /** `text` in `style`, or unchanged if colours are disabled. */
  paint(style: Style | undefined, text: string): string
  /** Calls `listener` whenever the terminal is resized, until the signal aborts. */
  onResize(listener: () => void, signal: AbortSignal): void
  /** From now on, text has `***` in place of these. The bytes of `pass` stay as they are. */
  mask?(secrets: readonly string[]): void
  /** Calls `listener` with all that is about to be written, until the signal aborts. */
  beforeWrite?(listener: (text: string) => void, signal: AbortSignal): void
}

type OutputStream = Writable & { isTTY?: boolean; columns?: number; rows?: number }

const terminalWidth = (output: OutputStream, env: NodeJS.ProcessEnv): number | undefined => {
  const requested = Number(env['COLUMNS'])
  if (Number.isInteger(requested) && requested > 0) return requested
  // A terminal that does not know its size reports 0, such as a windowless one in a container.
  return output.isTTY ? output.columns || 80 : undefined
}

const createPaint =
  (colours: boolean): Screen['paint'] =>
  (style, text) =>
    colours && style && text ? `\x1b[${STYLE_CODES[style]}m${text}\x1b[0m` : text

const toWriters = (write: (text: string) => unknown): Pick<Screen, 'write' | 'line' | 'print'> => ({
  write: (text) => void write(text),
  line: (text = '') => void write(`${printable(text)}\n`),
  print: (text) => void write(`${text}\n`),
})

/** The same screen, whose text goes to `write`. */
export const withWriter = (screen: Screen, write: (text: string) => unknown): Screen => ({
  ...screen,
  ...toWriters(write),
})

export const mute = (screen: Screen): Screen => withWriter(screen, () => {})

/**
 * Wraps an output stream. Honours NO_COLOR and FORCE_COLOR; COLUMNS overrides the terminal's width.
 */
export const createScreen = (output: OutputStream, env: NodeJS.ProcessEnv): Screen => {
  const isTty = output.isTTY === true
  const forced = (env['FORCE_COLOR'] ?? '') !== '' && env['FORCE_COLOR'] !== '0'
  const isDumb = env['TERM'] === 'dumb'
  const colours = (env['NO_COLOR'] ?? '') === '' && (forced || (isTty && !isDumb))
  const listeners = new Set<(text: string) => void>()
  let masked: string[] = []
  const write = (given: string | Uint8Array): boolean => {
    const data =
      typeof given === 'string'
        ? masked.reduce((text, it) => text.replaceAll(it, '***'), given)
        : given
    for (const listener of listeners) listener(Buffer.from(data).toString())
    return output.write(data)
  }
  return {
    isTty,
    isDumb,
    colours,
    get columns() {
      return terminalWidth(output, env)
    },
    get rows() {
      return output.rows || undefined
    },
    ...toWriters(write),
    pass: async (bytes) => {
      // An error of the stream ends the process.
      if (write(bytes) === false) await new Promise((resolve) => output.once('drain', resolve))
    },
    paint: createPaint(colours),
    mask: (secrets) => {
      // Also as `--progress json` spells them. The longest go first, since one may contain another.
      const escaped = secrets.map((secret) => JSON.stringify(secret).slice(1, -1))
      masked = [...new Set([...masked, ...secrets, ...escaped])].sort((a, b) => b.length - a.length)
    },
    beforeWrite: (listener, signal) => {
      listeners.add(listener)
      signal.addEventListener('abort', () => listeners.delete(listener), { once: true })
    },
    onResize: (listener, signal) => {
      output.on('resize', listener)
      signal.addEventListener('abort', () => output.off('resize', listener), { once: true })
    },
  }
}

/** The same screen with other capabilities. */
export const restyle = (
  screen: Screen,
  changes: Partial<Pick<Screen, 'isTty' | 'colours' | 'hidesProgress'>>,
): Screen => ({
  ...screen,
  ...changes,
  get columns() {
    return screen.columns
  },
  get rows() {
    return screen.rows
  },
  paint: createPaint(changes.colours ?? screen.colours),
})

export const WARNING_LABEL = 'warning:'

type WarningScreen = Pick<Screen, 'print' | 'paint'>

/** For a warning that has several lines. */
export const warnInLines = (err: WarningScreen, text: string): void =>
  err.print(`${err.paint('yellow', WARNING_LABEL)} ${printableLines(text)}`)

export const warn = (err: WarningScreen, text: string): void => warnInLines(err, printable(text))

/** Standard input; only a terminal has `setRawMode`. */
export type Stdin = AsyncIterable<Uint8Array> & {
  isTTY?: boolean
  iterator?(options: { destroyOnReturn: boolean }): AsyncIterable<Uint8Array>
  setRawMode?(on: boolean): unknown
}
