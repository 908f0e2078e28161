import { alignedDelayMs, pause } from '../lib/wait.ts'
import { localAddresses } from './own-address.ts'

const EVERY_MS = 2_000

/** Calls `onChange` whenever the node's own addresses have changed, until the signal aborts. */
export const watchLocalAddresses = async (
  onChange: () => void,
  signal: AbortSignal,
): Promise<void> => {
  let before = localAddresses().join()
  while (!signal.aborted) {
    await pause(alignedDelayMs(EVERY_MS), signal)
    const now = localAddresses().join()
    if (now === before || signal.aborted) continue
    before = now
    onChange()
  }
}
