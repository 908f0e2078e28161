import { ZONE } from '../../cluster/catalog/node-names.ts'
import { VIRTUAL_PREFIX } from '../endpoints/virtual-addresses.ts'

/*
 * The layout of Serfnode's block in a hosts file. The file may change between two reads of one
 * reader, so:
 * - Each line fills an aligned slot of 64 or 128 bytes. Memory is copied in such units, so a torn
 *   read is usually torn between lines.
 * - A name keeps its slot while its line has the same size, and a freed slot stays as a hole for the
 *   next name. No change moves the line of another name.
 * - Each line ends with a mark, so the remains of an interrupted write or of another program's
 *   rewrite are recognized anywhere, and no foreign line is mistaken for ours.
 * Podman rewrites the file without comments whenever a child starts or is removed. Our lines are then
 * recognized by a node name before the role, or by a virtual address.
 */
const MARK = '# kept by serfnode'
const BEGIN = '# begin: names of the cluster'
const END = '# end'
const UNMARKED_LINE = new RegExp(
  `^(\\S+\\t\\S+\\.node\\.${ZONE} |${VIRTUAL_PREFIX.replaceAll('.', '\\.')}\\S+\\t)\\S+$`,
)
const SLOT_BYTES = 64
/** Free slots kept at the end. Truncating may show a reader zero bytes, so it should be rare. */
const SPARE_SLOTS = 16

/** A parsed hosts file: the foreign lines verbatim, and our slots in order. */
export type ParsedHosts = { foreign: string; slots: readonly Slot[] }

/** A hole has an empty name. */
type Slot = { name: string; size: number }

/** One of our lines, padded to its slot. `key` is its name in lower case. */
export type ManagedLine = Slot & { key: string; text: string }

export const toManagedLine = (prefix: string, name: string): ManagedLine => {
  const text = toSlot(`${prefix} ${name}`)
  return { name, key: name.toLowerCase(), size: text.length, text }
}

/**
 * Every line that is not ours is foreign, wherever it stands. `text` is latin1. `unmarkedLines` are
 * further lines of ours, in the form in which Podman would write them.
 */
export const parseHosts = (text: string, unmarkedLines: readonly string[] = []): ParsedHosts => {
  const unmarked = new Set(unmarkedLines)
  const lines = text.split('\n')
  const unterminated = lines.pop() ?? ''
  const foreign: string[] = []
  const slots: Slot[] = []
  let previous = ''
  for (const line of lines) {
    // Blank lines after ours are ours: a shrinking write pads with them before it truncates.
    if (line === '' && isManagedLine(previous)) continue
    previous = line
    if (UNMARKED_LINE.test(line) || unmarked.has(line)) continue
    if (!isManagedLine(line)) foreign.push(line)
    else if (!line.startsWith('#') && (line.length + 1) % SLOT_BYTES === 0) {
      slots.push({ name: slotName(line), size: line.length + 1 })
    }
  }
  // An unterminated last line inside our block is left over from an interrupted write.
  const isLeftover =
    isManagedLine(unterminated) || (isManagedLine(previous) && !previous.startsWith(END))
  if (unterminated !== '' && !isLeftover) foreign.push(unterminated)
  return { foreign: foreign.map((line) => `${line}\n`).join(''), slots }
}

/** The lower-case names that foreign lines define. */
export const foreignNames = (foreign: string): Set<string> =>
  new Set(
    foreign
      .split('\n')
      .flatMap((line) => line.replace(/#.*/, '').trim().split(/\s+/).slice(1))
      .map((name) => name.toLowerCase()),
  )

/** Renders the foreign lines, then our block. `layout` is what `parseHosts` would find in `text`. */
export const layOut = (
  { foreign, slots }: ParsedHosts,
  lines: readonly ManagedLine[],
): { text: string; layout: ParsedHosts } => {
  if (lines.length === 0) return { text: foreign, layout: { foreign, slots: [] } }
  const unplaced = new Map<string, ManagedLine>()
  for (const line of lines) unplaced.set(line.name, line)
  const holes: number[] = []
  const placed = slots.map(({ name, size }, index): ManagedLine => {
    const line = unplaced.get(name)
    if (line?.size === size && unplaced.delete(name)) return line
    holes.push(index)
    return { name: '', key: '', size, text: padLine('', size) }
  })
  for (const line of unplaced.values()) {
    const fitting = holes.findIndex((index) => placed[index]?.size === line.size)
    const [index = placed.length] = fitting < 0 ? [] : holes.splice(fitting, 1)
    placed[index] = line
  }
  placed.splice(placed.findLastIndex(({ name }) => name !== '') + 1 + SPARE_SLOTS)
  const texts = [foreign, beginLine(foreign.length)].concat(
    placed.map(({ text }) => text),
    toSlot(END),
  )
  return { text: texts.join(''), layout: { foreign, slots: placed } }
}

// A line whose start was overwritten may consist of only the end of the mark.
const isManagedLine = (line: string): boolean =>
  line.endsWith(MARK) || (line !== '' && MARK.endsWith(line))

// A hole begins with a space, and so has no name.
const slotName = (line: string): string =>
  line.startsWith(' ') ? '' : (line.slice(0, -MARK.length).trim().split(' ').at(-1) ?? '')

const padLine = (text: string, size: number): string =>
  `${text.padEnd(size - MARK.length - 1)}${MARK}\n`

const toSlot = (text: string): string =>
  padLine(text, SLOT_BYTES * Math.ceil((text.length + 1 + MARK.length + 1) / SLOT_BYTES))

// The first line is padded so that the slots after it are aligned.
const beginLine = (offset: number): string => {
  const minSize = BEGIN.length + 1 + MARK.length + 1
  return padLine(BEGIN, minSize + ((SLOT_BYTES - ((offset + minSize) % SLOT_BYTES)) % SLOT_BYTES))
}
