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
type ParsedHosts = { foreign: string; slots: { name: string; size: number }[] }

/**
 * Every line that is not ours is foreign, wherever it stands. `text` is latin1. `unmarkedLines` are
 * further lines of ours, in the form in which Podman would write them.
 */
export const parseHosts = (text: string, unmarkedLines: readonly string[] = []): ParsedHosts => {
  const unmarked = new Set(unmarkedLines)
  const lines = text.split('\n')
  const unterminated = lines.pop() ?? ''
  const foreign: string[] = []
  const slots: ParsedHosts['slots'] = []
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

/**
 * Renders the foreign lines, then our block. `names` maps a name to its line, which ends with it.
 */
export const layOut = (
  { foreign, slots }: ParsedHosts,
  names: ReadonlyMap<string, string>,
): string => {
  if (names.size === 0) return foreign
  const unplaced = new Map([...names].map(([name, line]) => [name, toSlot(line)]))
  const placed = slots.map(({ name, size }) => {
    const line = unplaced.get(name)
    if (line?.length !== size) return { line: '', size }
    unplaced.delete(name)
    return { line, size }
  })
  for (const line of unplaced.values()) {
    const hole = placed.find((candidate) => candidate.line === '' && candidate.size === line.length)
    if (hole) hole.line = line
    else placed.push({ line, size: line.length })
  }
  placed.splice(placed.findLastIndex(({ line }) => line !== '') + 1 + SPARE_SLOTS)
  const lines = placed.map(({ line, size }) => line || padLine('', size))
  return [foreign, beginLine(foreign.length), ...lines, toSlot(END)].join('')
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
