/** Returns `; did you mean "image"?` if one of `names` is close to `input`, or an empty string. */
export const suggest = (input: string, names: Iterable<string>): string => {
  const best = findClosest(input, names)
  return best === undefined ? '' : `; did you mean "${best}"?`
}

const findClosest = (input: string, names: Iterable<string>): string | undefined => {
  if (input.length > 40) return undefined
  const candidates = [...names]
  const limit = Math.max(1, Math.floor(input.length / 3))
  const [best] = candidates
    .map((name) => ({ name, distance: editDistance(normalize(input), normalize(name)) }))
    .filter((candidate) => candidate.distance <= limit)
    .sort((a, b) => a.distance - b.distance)
  return best?.name ?? candidates.find((name) => hasPrefix(input, name) || hasPrefix(name, input))
}

const hasPrefix = (text: string, prefix: string): boolean =>
  prefix.length > 2 && text.startsWith(prefix)

const normalize = (name: string): string => name.toLowerCase().replaceAll('-', '_')

/** Restricted Damerau-Levenshtein distance: swapping adjacent characters counts as one edit. */
const editDistance = (a: string, b: string): number => {
  const rows = [Array.from({ length: b.length + 1 }, (_, column) => column)]
  for (let i = 1; i <= a.length; i++) {
    const row = [i]
    for (let j = 1; j <= b.length; j++) {
      const cost = a[i - 1] === b[j - 1] ? 0 : 1
      let best = Math.min(rows[i - 1]![j]! + 1, row[j - 1]! + 1, rows[i - 1]![j - 1]! + cost)
      if (i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1]) {
        best = Math.min(best, rows[i - 2]![j - 2]! + 1)
      }
      row.push(best)
    }
    rows.push(row)
  }
  return rows[a.length]![b.length]!
}
