/** Treats an abort as the normal end of a stream instead of an error. */
export async function* endOnAbort<T>(
  source: AsyncGenerator<T, void, undefined>,
  signal: AbortSignal | undefined,
): AsyncGenerator<T, void, undefined> {
  try {
    yield* source
  } catch (error) {
    if (!signal?.aborted) throw error
  }
}
