import type { Screen } from '../../lib/terminal/screen.ts'
import { truncate } from '../../lib/terminal/text-width.ts'
import type { CommandContext } from '../command.ts'

// Switch to the alternate screen, hide the cursor and turn off line wrapping; LEAVE restores all
// three.
const ENTER = '\x1b[?1049h\x1b[?25l\x1b[?7l'
const LEAVE = '\x1b[?7h\x1b[?25h\x1b[?1049l'
const HOME = '\x1b[H'
const CLEAR_LINE = '\x1b[K'
const CLEAR_BELOW = '\x1b[J'

/** In raw mode, Ctrl-C and Ctrl-D arrive as ordinary keys. */
const QUIT_KEYS = ['q', 'Q', '\x03', '\x04']

/**
 * Renders a frame as one write that overwrites the previous frame line by line, to avoid flicker.
 * Lines that do not fit are dropped and counted on the last line.
 */
export const renderFrame = (text: string, { columns = 80, rows = 24 }: Partial<Screen>): string => {
  const lines = text.replace(/\n$/, '').split('\n')
  const overflow = lines.length - rows
  const visible =
    overflow > 0
      ? [...lines.slice(0, rows - 1), truncate(`… ${overflow + 1} more lines`, columns)]
      : lines
  return `${HOME}${visible.map((line) => CLEAR_LINE + line).join('\r\n')}${CLEAR_BELOW}`
}

/**
 * Runs `show` on the alternate screen, and restores the terminal however it ends: by returning or
 * throwing, by q or Ctrl-C, or by the signal.
 */
export const withFullScreen = async (
  { stdin, out, signal }: Pick<CommandContext, 'stdin' | 'out' | 'signal'>,
  show: (draw: (text: string) => void, quit: AbortSignal) => Promise<void>,
): Promise<void> => {
  const quit = new AbortController()
  const stop = AbortSignal.any([signal, quit.signal])
  const isRaw = stdin.isTTY === true && stdin.setRawMode !== undefined
  if (isRaw) stdin.setRawMode?.(true)
  out.write(ENTER)
  // A command whose host is lost is not waited for.
  const leave = (): void => out.write(LEAVE)
  process.once('exit', leave)
  try {
    if (isRaw) void waitForQuitKey(stdin).then(() => quit.abort())
    await show((text) => out.write(renderFrame(text, out)), stop)
  } finally {
    quit.abort()
    process.off('exit', leave)
    leave()
    if (isRaw) stdin.setRawMode?.(false)
  }
}

const waitForQuitKey = async (stdin: CommandContext['stdin']): Promise<void> => {
  for await (const keys of stdin) {
    const typed = Buffer.from(keys).toString('latin1')
    if (QUIT_KEYS.some((key) => typed.includes(key))) return
  }
}
