/** Looks at once and again after each change. `changes` collects already, so that none in between is missed. */
export const runOnEachChange = async (
  changes: AsyncIterable<unknown>,
  look: () => void | Promise<void>,
): Promise<void> => {
  await look()
  for await (const _ of changes) await look()
}
