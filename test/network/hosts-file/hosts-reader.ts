import { readFileSync } from 'node:fs'

/*
 * Reads the hosts file `path` in a tight loop, at least `reads` times and until it has seen 100
 * versions, and reports how many reads had each defect. A line is torn if its address is not
 * `10.0.<0|1>.<number>`, or does not match its name `role-<number>`.
 */
const [path = '', reads = '0'] = process.argv.slice(2)
const counts = { reads: 0, empty: 0, withoutLocalhost: 0, torn: 0, withoutLasting: 0, versions: 0 }
const VALID_LINE = /^10\.0\.[01]\.(\d+) web-\d+\.node\.serf role-\1$/
let last = ''
process.send?.('ready')
while (counts.reads < Number(reads) || counts.versions < 100) {
  const text = readFileSync(path, 'latin1')
  counts.reads++
  const isNew = text !== last
  if (isNew) counts.versions++
  last = text
  const lines = text.split('\n').map((line) => line.replace(/#.*/, '').trim())
  if (text === '') counts.empty++
  if (!lines.includes('127.0.0.1 localhost')) counts.withoutLocalhost++
  if (!lines.some((line) => /^10\.0\.[01]\.99 .* role-99$/.test(line))) counts.withoutLasting++
  const others = lines.filter((line) => line !== '' && line !== '127.0.0.1 localhost')
  // A torn text counts once, however often it is read while the writer is paused.
  if (isNew && others.some((line) => !VALID_LINE.test(line))) counts.torn++
}
process.send?.(counts)
