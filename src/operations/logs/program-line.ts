import { printable } from '../../lib/terminal/printable.ts'

// ESC [ ... m: colours, bold and such.
const STYLE_SEQUENCE = /\x1b\[([\d;:]*)m/
// `grep` and `tput` emit these with their colours; they have no effect here.
const NO_OP_SEQUENCE = /\x1b\[0?K|\x1b\(B/g
// Control characters, and those that reorder the displayed text.
const UNSAFE = /[^\P{Cc}\t]|[\p{Cs}\p{Zl}\p{Zp}\u202a-\u202e\u2066-\u2069]/gu
const PLAIN = /^[\t -~]*$/

/**
 * Formats the lines of one program like `docker logs`: tabs stay, and colours if they are enabled.
 * Only what could harm the terminal is escaped. A style that spans lines is reset at the end of
 * each line and restored on the next, because another program may print in between.
 */
export const createProgramLineFormatter = (colours: boolean): ((line: string) => string) => {
  let active: ActiveStyle = NO_STYLE
  return (line) => {
    if (active.size === 0 && PLAIN.test(line)) return line
    let output = colours ? styleSequence(active) : ''
    for (const [index, part] of line.replace(NO_OP_SEQUENCE, '').split(STYLE_SEQUENCE).entries()) {
      if (index % 2 === 0) output += part.replace(UNSAFE, printable)
      else if (colours) {
        output += `\x1b[${part}m`
        active = applyStyleCodes(active, part)
      }
    }
    return active.size > 0 ? `${output}\x1b[0m` : output
  }
}

/** The styles in effect: their SGR codes, by the code that resets each. */
type ActiveStyle = ReadonlyMap<number, string>

const NO_STYLE: ActiveStyle = new Map()

/** The style after `ESC [ codes m`. */
const applyStyleCodes = (before: ActiveStyle, codes: string): ActiveStyle => {
  const active = new Map(before)
  const remaining = codes.split(/[;:]/)
  while (remaining.length > 0) {
    const [code = ''] = remaining.splice(0, 1)
    const reset = resetCode(Number(code))
    // Extended colours are followed by their parameters: 5;N or 2;R;G;B.
    const parameters = /^[345]8$/.test(code)
      ? remaining.splice(0, remaining[0] === '5' ? 2 : 4)
      : []
    if (Number(code) === 0) active.clear()
    else if (reset === Number(code)) active.delete(reset)
    else if (reset !== undefined) active.set(reset, [code, ...parameters].join(';'))
  }
  return active
}

/** The sequence that puts a terminal into this style; empty for no style. */
const styleSequence = (active: ActiveStyle): string =>
  active.size === 0 ? '' : `\x1b[${[...active.values()].join(';')}m`

const resetCode = (code: number): number | undefined => {
  if (code === 1 || code === 2 || code === 22) return 22
  if (code >= 3 && code <= 9) return code === 6 ? 25 : code + 20
  if (code === 21) return 24
  if ((code >= 23 && code <= 29) || code === 59) return code
  if ((code >= 30 && code <= 39) || (code >= 90 && code <= 97)) return 39
  if ((code >= 40 && code <= 49) || (code >= 100 && code <= 107)) return 49
  return code === 58 ? 59 : undefined
}
