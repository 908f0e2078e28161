/** Addresses of both families, by name in lower case. */
export type NameTable = ReadonlyMap<string, readonly string[]>

export type NameEntry = readonly [name: string, addresses: readonly string[]]

/** DNS ignores the case of ASCII letters, and a final dot. */
export const normalizeName = (name: string): string =>
  name.replace(/[A-Z]/g, (letter) => letter.toLowerCase()).replace(/\.$/, '')

/** A name that occurs several times gets all its addresses. A name without any is left out. */
export const toNameTable = (entries: readonly NameEntry[]): NameTable => {
  const table = new Map<string, readonly string[]>()
  for (const [spelling, addresses] of entries) {
    if (addresses.length === 0) continue
    const name = normalizeName(spelling)
    table.set(name, [...new Set([...(table.get(name) ?? []), ...addresses])].sort())
  }
  return table
}

/** For each name, the first table that has it decides. */
export const overlayTables = (tables: readonly NameTable[]): NameTable => {
  const merged = new Map<string, readonly string[]>()
  for (const table of tables) {
    for (const [name, addresses] of table) if (!merged.has(name)) merged.set(name, addresses)
  }
  return merged
}
