// Small random changes to valid input, which reach deeper into a parser than noise does.
import { HOSTILE } from '../cluster/catalog/random.ts'
import type { Random } from './fuzz.ts'

/** The syntax of YAML, JSON, env files and interpolation, and characters that no file should have. */
const PIECES = [
  ...['"', "'", '\\', ':', '=', ',', '- ', '[', ']', '{', '}', '#', '%', '? ', '/', '-', '.'],
  ...['&a ', '*a', '<<: *a', '!x ', '!reset ', '!override ', '|\n', '---\n', '...\n'],
  ...['$', '${', '${A:-', '${A?', '$$', 'export ', '\n', '\r\n', ' ', '  ', '\t'],
  ...['null', '~', '0x1f', '.nan', '1e999', '-1', '0', '65536', 'true'],
  ...['__proto__', 'constructor', 'toString: '],
  ...['\u0000', '\u001b', '\u2028', '\ud800', '\ufffd', '\ufeff', '🦀', 'x'.repeat(300)],
]

const repeat = <T>(value: T, count: number, change: (value: T) => T): T =>
  count === 0 ? value : repeat(change(value), count - 1, change)

/** Inserts, removes, replaces or copies a few characters, up to `most` times. */
export const mutateText = (
  original: string,
  { below, pick }: Random,
  { most = 3, pieces = [] as readonly string[] } = {},
): string =>
  repeat(original, 1 + below(most), (text) => {
    const [start, from] = [below(text.length + 1), below(text.length)]
    const piece = pick([...PIECES, ...pieces])
    const [inserted, removed] = pick([
      [piece, 0],
      ['', 1 + below(12)],
      [piece, 1 + below(12)],
      [text.slice(from, from + below(30)), 0],
    ] as const)
    return text.slice(0, start) + inserted + text.slice(start + removed)
  })

/** Overwrites, inserts or removes a few bytes, or cuts the end off. */
export const mutateBytes = (original: Uint8Array, { below, pick, times }: Random): Buffer =>
  repeat(Buffer.from(original), 1 + below(3), (bytes) => {
    const start = below(bytes.length + 1)
    const byte = () => pick([below(256), 0, 0x7f, 0x80, 0xc0, 0xff])
    const [inserted, removed] = pick([
      [[byte()], 1],
      [[byte()], 1],
      [times(8, byte), 0],
      [[], 1 + below(8)],
      [[], bytes.length],
    ] as const)
    return Buffer.from([
      ...bytes.subarray(0, start),
      ...inserted,
      ...bytes.subarray(start + removed),
    ])
  })

const VALUES = [
  null,
  true,
  false,
  0,
  1,
  -1,
  1.5,
  70_000,
  2 ** 53,
  1e300,
  '',
  'x',
  [],
  [null],
  [[]],
  {},
  { '': {} },
]

type Place = { parent: Record<string, unknown>; key: string }

const listPlaces = (value: unknown): Place[] => {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return []
  const parent = value as Place['parent']
  return Object.keys(parent).flatMap((key) => [{ parent, key }, ...listPlaces(parent[key])])
}

/** Changes up to `most` places of JSON-like data: to a value of any type, to one from elsewhere in it, or to none. */
export const mutateValue = <T extends object>(original: T, random: Random, most = 2): T => {
  const { below, pick } = random
  const copy = structuredClone(original)
  for (let left = 1 + below(most); left > 0; left--) {
    const places = listPlaces(copy)
    if (places.length === 0) break
    const [{ parent, key }, other] = [pick(places), pick(places)]
    const current = parent[key]
    const value = pick<() => unknown>([
      () => pick(VALUES),
      () => pick(VALUES),
      () => pick(HOSTILE),
      () => other.parent[other.key],
      () => (typeof current === 'string' ? mutateText(current, random) : [current]),
      () => undefined,
    ])()
    if (value !== undefined) parent[key] = structuredClone(value)
    else if (Array.isArray(parent)) parent.splice(Number(key), 1)
    else {
      delete parent[key]
      const name = pick([undefined, undefined, 'constructor', '__proto__', pick(HOSTILE)])
      if (name !== undefined) {
        Object.defineProperty(parent, name, {
          value: current,
          enumerable: true,
          writable: true,
          configurable: true,
        })
      }
    }
  }
  return copy
}

/** The same bytes, as a network might deliver them. */
export async function* inRandomChunks(bytes: Buffer, { below }: Random): AsyncGenerator<Buffer> {
  for (let start = 0, end = 0; start < bytes.length; start = end) {
    end = start + 1 + below(below(2) === 0 ? 4 : bytes.length)
    yield bytes.subarray(start, end)
  }
}
