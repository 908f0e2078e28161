import type { Logger } from '../../lib/log.ts'
import { alignedDelayMs, pause, TICK_MS } from '../../lib/time.ts'
import { measureLoad } from './host-load.ts'
import { isStrainedAt, type LoadState, recordLoad } from './load-state.ts'

export type HostLoadWatch = ReturnType<typeof watchLoad>

/** Asks the kernel, so it costs the engine nothing and works while that is slow. */
export const watchLoad = ({ log }: { log: Logger }) => {
  let state: LoadState = {}

  const sample = async (): Promise<void> => {
    const { isStrained, overload } = await measureLoad()
    const previous = state.overload
    state = recordLoad(state, { isStrained, overload }, performance.now())
    if (state.overload && !previous) log.info({ reason: overload }, 'this host is overloaded')
    if (previous && !state.overload) log.info({}, 'this host is no longer overloaded')
  }

  return {
    isStrained: (): boolean => isStrainedAt(state, performance.now()),
    overload: (): string | undefined => state.overload?.reason,
    run: async (onSample: () => void, signal: AbortSignal): Promise<void> => {
      for (; !signal.aborted; await pause(alignedDelayMs(TICK_MS), signal)) {
        await sample()
        onSample()
      }
    },
  }
}
