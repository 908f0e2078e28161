import { printable } from '../printable.ts'
import { type ActiveStyle, applyStyleCodes, NO_STYLE, styleSequence } from './open-style.ts'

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
