/** Splits a stream of strings at `separator`. Anything after the last separator is dropped. */
export async function* splitStream(
  chunks: AsyncIterable<string>,
  separator: string,
): AsyncGenerator<string, void, undefined> {
  let rest = ''
  for await (const chunk of chunks) {
    const parts = (rest + chunk).split(separator)
    rest = parts.pop() ?? ''
    yield* parts
  }
}

/** The fields of one server-sent event; undefined for a comment. */
export const parseServerSentEvent = (
  block: string,
): { event: string; id: string; data: string } | undefined => {
  const fields = new Map<string, string>()
  for (const line of block.split('\n')) {
    const colon = line.indexOf(':')
    if (colon > 0) fields.set(line.slice(0, colon), line.slice(colon + 1).replace(/^ /, ''))
  }
  const [event, id, data] = [fields.get('event'), fields.get('id'), fields.get('data')]
  return event === undefined || id === undefined || data === undefined
    ? undefined
    : { event, id, data }
}
