/**
 * `Map.groupBy`, which Node 20 lacks, for one key or several. The `groupBy` of es-toolkit returns an
 * object, in which a name of the user's such as `constructor` would find something.
 */
export const groupBy = <Item, Key extends string | number | undefined>(
  items: Iterable<Item>,
  keysOf: (item: Item) => Key | readonly Key[],
): Map<Key, [Item, ...Item[]]> => {
  const groups = new Map<Key, [Item, ...Item[]]>()
  for (const item of items) {
    for (const key of [keysOf(item)].flat() as Key[])
      if (!groups.get(key)?.push(item)) groups.set(key, [item])
  }
  return groups
}
