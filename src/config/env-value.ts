/** A value of an env_file and where it ends: at its closing quote, or at the end of its line. */
export type QuotedValue = { value: string; end: number }

/** The value that begins with the quote at `start`, over as many lines as it takes. */
export const parseQuotedValue = (text: string, start: number): QuotedValue | undefined => {
  const quote = text[start]
  let at = start + 1
  while (at < text.length && text[at] !== quote) at += text[at] === '\\' ? 2 : 1
  if (at >= text.length) return undefined
  const inner = text.slice(start + 1, at)
  return { value: quote === "'" ? inner.replace(PAIR, escapedQuote) : unescaped(inner), end: at }
}

const PAIR = /\\./gs

const escapedQuote = (pair: string): string => (pair === "\\'" ? "'" : pair)

const unescaped = (inner: string): string =>
  inner.replace(/\\(?:0([0-3][0-7]{2})|.)/gs, (pair: string, octal?: string) =>
    octal === undefined || octal === '000'
      ? (ESCAPES[pair[1]!] ?? pair)
      : String.fromCharCode(Number.parseInt(octal, 8)),
  )

const ESCAPES: Record<string, string> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  '"': '"',
  '\\': '\\',
  $: '$',
}
