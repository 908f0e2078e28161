import { lstatSync } from 'node:fs'

/** Two changes within one tick of the kernel's clock have the same time. */
const TICK_MS = 100

type Stamp = { text: string; changedMs: number }

/** Changes with each change of the files: of all times of a file, nobody can set this one. */
const stampOf = (paths: readonly string[]): Stamp => {
  const states = paths.map((path) => lstatSync(path, { bigint: true, throwIfNoEntry: false }))
  const times = states.map((state) => Number(state?.ctimeMs ?? 0))
  const texts = states.map((state) => `${state?.ino} ${state?.ctimeNs} ${state?.size}`)
  return { text: texts.join(), changedMs: Math.max(...times) }
}

/**
 * Spares looking into files that nobody has touched since they were found right. To open and read a small file
 * costs Node a dozen times as much as to ask for its state.
 */
export const createFileChangeGuard = (paths: readonly string[]) => {
  let right: string | undefined
  return {
    /** `look` says whether all was right; it is not called when nothing can have changed. */
    unless: async (look: () => Promise<boolean>, { isNew }: { isNew: boolean }): Promise<void> => {
      const before = stampOf(paths)
      if (!isNew && before.text === right) return
      right = undefined
      const isOld = Date.now() - before.changedMs > TICK_MS
      if ((await look()) && isOld && stampOf(paths).text === before.text) right = before.text
    },
  }
}
