// Turns a recorded session into an SVG that plays in an <img>. Pure.
// The picture is the session's last screen. CSS hides each line until its time, unless the viewer prefers
// reduced motion or cannot animate.
import type { Span } from './terminal-lines.ts'

/** `atMs` and `endMs` are the real times since the session began. */
export type RecordedStep =
  | { type: 'command'; atMs: number; endMs: number; text: string; output: Span[][] }
  | { type: 'event'; atMs: number; text: string }

export type Recording = {
  /** Shown above the terminal. */
  caption: string
  /** For those who cannot see the picture. */
  description: string
  steps: RecordedStep[]
}

/** Its times are those of the playback. */
type Row = { markup: string; length: number; showMs: number; clock?: string; typingMs?: number }

const PLAYBACK_MS = { key: 35, answer: 900, line: 60, read: 1_500, event: 2_000, end: 6_000 }
const PIXELS = { font: 13, character: 7.83, row: 18, margin: 16, header: 32 }
const PROMPT = '$ '
const CLOCK_COLUMNS = 7
const BACKGROUND = '#0d1117'

const STYLE = `text{font:${PIXELS.font}px ui-monospace,Menlo,Consolas,'DejaVu Sans Mono','Liberation Mono',monospace;fill:#c9d1d9;white-space:pre}
.bold{font-weight:700;fill:#f0f6fc}.dim{fill:#9198a1}.red{fill:#ff7b72}.green{fill:#56d364}.yellow{fill:#e3b341}.cyan{fill:#76e3ea}
.event{font-weight:700;fill:#ff7b72}.cover{fill:${BACKGROUND};opacity:0}`

export const renderRecording = ({ caption, description, steps }: Recording): string => {
  const { rows, totalMs } = layOut(steps)
  const { margin, header, character } = PIXELS
  const columns = Math.max(
    caption.length,
    ...rows.map(({ length, clock }) => length + (clock ? CLOCK_COLUMNS : 0)),
  )
  const width = Math.ceil(columns * character) + 2 * margin
  const height = header + rows.length * PIXELS.row + margin + 4
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" role="img" xml:space="preserve">`,
    `<title>${escapeXml(description)}</title>`,
    `<style>${STYLE}`,
    '@media (prefers-reduced-motion:no-preference){',
    ...rows.map((row, index) => animateRow(row, index, totalMs)),
    '}</style>',
    `<rect width="${width}" height="${height}" rx="8" fill="${BACKGROUND}"/>`,
    `<path d="M0 ${header}h${width}" stroke="#30363d"/>`,
    `<text class="dim" x="${margin}" y="${header - 11}">${escapeXml(caption)}</text>`,
    ...rows.map((row, index) => drawRow(row, index, width)),
    '</svg>\n',
  ].join('\n')
}

const layOut = (steps: readonly RecordedStep[]): { rows: Row[]; totalMs: number } => {
  const rows: Row[] = []
  let now = 0
  const add = (spans: readonly { text: string; style?: string }[], extra: Partial<Row> = {}) => {
    const markup = spans
      .map(({ text, style }) =>
        style ? `<tspan class="${escapeXml(style)}">${escapeXml(text)}</tspan>` : escapeXml(text),
      )
      .join('')
    rows.push({
      markup,
      length: spans.map(({ text }) => text).join('').length,
      showMs: now,
      ...extra,
    })
  }
  for (const step of steps) {
    const clock = formatClock(step.atMs)
    if (step.type === 'event') {
      add([])
      add([{ text: `# ${step.text}`, style: 'event' }], { clock })
      add([])
      now += PLAYBACK_MS.event
      continue
    }
    const typingMs = step.text.length * PLAYBACK_MS.key
    const prompt = { text: PROMPT, style: 'green' }
    add([prompt, { text: step.text, style: 'bold' }], { clock, typingMs })
    now += typingMs + PLAYBACK_MS.answer
    for (const line of step.output) {
      add(line, line === step.output.at(-1) ? { clock: formatClock(step.endMs) } : {})
      now += PLAYBACK_MS.line
    }
    now += PLAYBACK_MS.read
  }
  return { rows, totalMs: now + PLAYBACK_MS.end }
}

/** A command is typed by moving a cover off it, one character at a time. */
const animateRow = ({ showMs, typingMs, length }: Row, index: number, totalMs: number): string => {
  const at = (ms: number): string => `${((100 * ms) / totalMs).toFixed(2)}%`
  const play = (name: string, frames: string): string =>
    `#${name}{animation:${name} ${totalMs}ms step-end infinite}@keyframes ${name}{${frames}}`
  const show = play(`r${index}`, `0%{opacity:0}${at(showMs)},to{opacity:1}`)
  if (!typingMs) return show
  const keys = length - PROMPT.length
  const start = `opacity:1;transform:none;animation-timing-function:steps(${keys})`
  const end = `transform:translateX(${(keys * PIXELS.character).toFixed(1)}px)`
  const typed = showMs + typingMs
  const frames = `${at(showMs)}{${start}}${at(typed)}{opacity:1;${end}}${at(typed + PLAYBACK_MS.key)},to{opacity:0;${end}}`
  return show + play(`c${index}`, frames)
}

const drawRow = (
  { markup, length, clock, typingMs }: Row,
  index: number,
  width: number,
): string => {
  const { margin, header, row, character } = PIXELS
  const y = header + (index + 1) * row + 4
  const coverX = (margin + PROMPT.length * character - 1).toFixed(1)
  return [
    `<g id="r${index}"><text x="${margin}" y="${y}">${markup}</text>`,
    typingMs &&
      `<rect id="c${index}" class="cover" x="${coverX}" y="${y - row + 5}" width="${Math.ceil(length * character)}" height="${row}"/>`,
    clock && `<text class="dim" x="${width - margin}" y="${y}" text-anchor="end">${clock}</text>`,
    '</g>',
  ]
    .filter(Boolean)
    .join('')
}

const formatClock = (ms: number): string => {
  const seconds = Math.round(ms / 1000)
  return `${Math.floor(seconds / 60)}:${`${seconds % 60}`.padStart(2, '0')}`
}

/** XML cannot hold control characters, not even as references. */
const escapeXml = (text: string): string =>
  text
    .replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`)
    .replace(/\p{Cc}/gu, '\uFFFD')
