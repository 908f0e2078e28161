import { describeError } from '../../src/lib/errors.ts'
import { type Lab, openLab } from '../../test/support/lab/lab.ts'
import { noLab } from '../../test/support/lab/requirements.ts'
import type { ScenarioContext } from '../kit/scenario.ts'

/** Opens a lab, runs `work` and closes the lab, even when the benchmark is interrupted. */
export const withLab = async <T>(
  { signal, atEnd }: Pick<ScenarioContext, 'signal' | 'atEnd'>,
  hosts: number,
  work: (lab: Lab) => Promise<T>,
  images?: readonly string[],
): Promise<T> => {
  const unavailable = noLab()
  if (unavailable) throw new Error(unavailable)
  signal.throwIfAborted()
  const opening = openLab({ hosts, ...(images && { images }) })
  let closing: Promise<void> | undefined
  const close = (): Promise<void> => {
    closing ??= opening.then(
      (lab) => closeLab(lab),
      () => {
        // A lab that failed to open has nothing to clean up.
      },
    )
    return closing
  }
  atEnd(close)
  try {
    return await work(await opening)
  } finally {
    await close()
  }
}

const MAX_ATTEMPTS = 3

/** Retries, because processes exit slowly on a busy machine. A failure must not lose the figures. */
const closeLab = async (lab: Lab, attempts = MAX_ATTEMPTS): Promise<void> => {
  try {
    await lab.close()
  } catch (error) {
    if (attempts > 1) return await closeLab(lab, attempts - 1)
    console.error(`close lab ${lab.id}: ${describeError(error)}; the next lab sweeps it`)
  }
}
