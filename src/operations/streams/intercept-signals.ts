const intercepted = new Set<NodeJS.Signals>()

/** Whether a handler has received this signal, which no other listener then sees. */
export const wasIntercepted = (name: NodeJS.Signals): boolean => intercepted.has(name)

/**
 * Passes these signals to `handler` instead of interrupting the command. Returns a function that
 * restores the earlier listeners.
 */
export const interceptSignals = (
  names: readonly NodeJS.Signals[],
  handler: (name: NodeJS.Signals) => void,
): (() => void) => {
  const restores = names.map((name) => {
    const earlier = process.rawListeners(name) as NodeJS.SignalsListener[]
    const listener = (): void => {
      intercepted.add(name)
      handler(name)
    }
    // Without any listener in between, the signal would end the process.
    process.on(name, listener)
    for (const other of earlier) process.off(name, other)
    return (): void => {
      for (const other of earlier) process.on(name, other)
      process.off(name, listener)
    }
  })
  return () => {
    for (const restore of restores) restore()
  }
}
