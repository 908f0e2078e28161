import { describeError } from '../../src/lib/errors.ts'
import { type Lab, openLab } from '../../test/support/lab/lab.ts'
import { noLab } from '../../test/support/lab/requirements.ts'
import type { Context } from '../kit/context.ts'

/** Opens a lab for a piece of work and closes it, when the bench is cut short too. */
export const withLab = async <T>(
  { signal, atEnd }: Pick<Context, 'signal' | 'atEnd'>,
  hosts: number,
  work: (lab: Lab) => Promise<T>,
  images?: readonly string[],
): Promise<T> => {
  const why = noLab()
  if (why) throw new Error(why)
  signal.throwIfAborted()
  const opening = openLab({ hosts, ...(images && { images }) })
  let closing: Promise<void> | undefined
  const close = (): Promise<void> => {
    closing ??= opening.then(
      (lab) => closeLab(lab),
      () => {
        // One that could not be opened has left nothing.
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

const TRIES = 3

/** On a machine that is busy its processes end late; that must not cost what was measured. */
const closeLab = async (lab: Lab, tries = TRIES): Promise<void> => {
  try {
    await lab.close()
  } catch (error) {
    if (tries > 1) return await closeLab(lab, tries - 1)
    console.error(`close lab ${lab.id}: ${describeError(error)}; the next lab sweeps it`)
  }
}
