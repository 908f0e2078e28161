import { type FSWatcher, lstatSync, watch } from 'node:fs'

/** Lets another program finish its change before the files are checked. */
const SETTLE_MS = 250
/** Two changes within one tick of the kernel's clock have the same timestamp. */
const TIMESTAMP_RESOLUTION_MS = 100

type FileStamp = { text: string; changedMs: number }

/** Differs after any change of the files. It uses ctime, the one timestamp that nobody can set. */
const readStamp = (paths: readonly string[]): FileStamp => {
  const stats = paths.map((path) => lstatSync(path, { bigint: true, throwIfNoEntry: false }))
  const times = stats.map((stat) => Number(stat?.ctimeMs ?? 0))
  const texts = stats.map((stat) => `${stat?.ino} ${stat?.ctimeNs} ${stat?.size}`)
  return { text: texts.join(), changedMs: Math.max(...times) }
}

/**
 * Skips the check of files that have not changed since they last passed it. In Node, opening and
 * reading a small file costs a dozen times as much as a stat.
 */
export const createFileChangeGuard = (paths: readonly string[]) => {
  let verifiedStamp: string | undefined
  let watchers: FSWatcher[] = []
  const unwatch = (): void => {
    for (const watcher of watchers) watcher.close()
    watchers = []
  }
  return {
    /**
     * Calls `onChange` once, after the next change. Returns false if the caller has to poll instead:
     * until the files have passed a check, and where the kernel's inotify limits are used up.
     */
    watch: (onChange: () => void): boolean => {
      if (verifiedStamp === undefined) return false
      if (watchers.length > 0) return true
      const onEvent = (): void => {
        unwatch()
        setTimeout(onChange, SETTLE_MS).unref()
      }
      try {
        for (const path of paths)
          watchers.push(watch(path, { persistent: false }, onEvent).on('error', onEvent))
        if (readStamp(paths).text === verifiedStamp) return true
      } catch {
        // Polling finds the same changes.
      }
      unwatch()
      return false
    },
    /** Runs `check`, which says whether the files are correct, unless they are unchanged and `isNew` is false. */
    runIfChanged: async (
      check: () => Promise<boolean>,
      { isNew }: { isNew: boolean },
    ): Promise<void> => {
      const before = readStamp(paths)
      if (!isNew && before.text === verifiedStamp) return
      verifiedStamp = undefined
      unwatch()
      const isSettled = Date.now() - before.changedMs > TIMESTAMP_RESOLUTION_MS
      if ((await check()) && isSettled && readStamp(paths).text === before.text)
        verifiedStamp = before.text
    },
  }
}
