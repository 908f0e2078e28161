import { printable } from '../output/printable.ts'

// ESC [ ... m: colours, bold and such.
const STYLE = /\x1b\[([\d;:]*)m/
// What `grep` and `tput` add to their colours; it has no effect there.
const IDLE = /\x1b\[0?K|\x1b\(B/g
// Controls, and what shows a text in another order than it has.
const UNSAFE = /[^\P{Cc}\t]|[\p{Cs}\p{Zl}\p{Zp}\u202a-\u202e\u2066-\u2069]/gu

/**
 * Shows the lines of one program as `docker logs` does: with tabs, and with colours where they are
 * wanted. Only what could harm the terminal is escaped. A style that goes on in the next line is
 * interrupted between them, where another program may print.
 */
export const createProgramLineFormatter = (colours: boolean): ((line: string) => string) => {
  let open: ActiveStyle = NO_STYLE
  return (line) => {
    let shown = colours ? styleSequence(open) : ''
    for (const [index, part] of line.replace(IDLE, '').split(STYLE).entries()) {
      if (index % 2 === 0) shown += part.replace(UNSAFE, printable)
      else if (colours) {
        shown += `\x1b[${part}m`
        open = applyStyleCodes(open, part)
      }
    }
    return open.size > 0 ? `${shown}\x1b[0m` : shown
  }
}

/** What a program has left on: for each kind of style the code that ends it, and its own codes. */
export type ActiveStyle = ReadonlyMap<number, string>

export const NO_STYLE: ActiveStyle = new Map()

/** The style after `ESC [ codes m`. */
export const applyStyleCodes = (before: ActiveStyle, codes: string): ActiveStyle => {
  const open = new Map(before)
  const left = codes.split(/[;:]/)
  while (left.length > 0) {
    const [code = ''] = left.splice(0, 1)
    const end = endOf(Number(code))
    // Colours of more than eight have codes of their own behind them: 5;N or 2;R;G;B.
    const more = /^[345]8$/.test(code) ? left.splice(0, left[0] === '5' ? 2 : 4) : []
    if (Number(code) === 0) open.clear()
    else if (end === Number(code)) open.delete(end)
    else if (end !== undefined) open.set(end, [code, ...more].join(';'))
  }
  return open
}

/** The sequence that puts a terminal into this style; empty when there is none. */
export const styleSequence = (open: ActiveStyle): string =>
  open.size === 0 ? '' : `\x1b[${[...open.values()].join(';')}m`

const endOf = (code: number): number | undefined => {
  if (code === 1 || code === 2 || code === 22) return 22
  if (code >= 3 && code <= 9) return code === 6 ? 25 : code + 20
  if (code === 21) return 24
  if ((code >= 23 && code <= 29) || code === 59) return code
  if ((code >= 30 && code <= 39) || (code >= 90 && code <= 97)) return 39
  if ((code >= 40 && code <= 49) || (code >= 100 && code <= 107)) return 49
  return code === 58 ? 59 : undefined
}
