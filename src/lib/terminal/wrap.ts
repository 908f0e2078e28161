// Apart from text-width.ts, because the library takes 15 ms to load.
import { wrapAnsi } from 'fast-wrap-ansi'

/** Wraps `text` at `width` columns, between words where possible. */
export const wrap = (text: string, width: number): string[] =>
  wrapAnsi(text, width, { hard: true }).split('\n').filter(Boolean)
