import { afterEach } from 'node:test'

/** Returns what helps to diagnose a failed test, such as the log of a container. */
type LogSource = () => Promise<string> | string

const sources = new Set<LogSource>()
let finishedTests = 0

const print = async (when: string): Promise<void> => {
  for (const source of sources) {
    try {
      const text = await source()
      if (text.trim() !== '') console.log(`${when}:\n${text.trimEnd()}`)
    } catch (error) {
      // An unreadable log must not hide the failure itself.
      console.log(`${when}, its logs cannot be read: ${error}`)
    }
  }
}

/**
 * Prints the output of `source` whenever a test of this file fails, while its containers still exist. Returns
 * a function to call before they are removed, which also covers a setup that failed before any test ran.
 */
export const printOnFailure = (source: LogSource): (() => Promise<void>) => {
  sources.add(source)
  return async () => {
    const printed = finishedTests === 0 ? print('before the first test finished') : undefined
    sources.delete(source)
    await printed
  }
}

/** For a program without tests, such as the bench, whose successful work would count as a failed setup. */
export const discardFailureLogs = (): void => sources.clear()

// node:test has these fields since 20.12, but its types do not.
type FinishedTest = { fullName: string; passed?: boolean }

afterEach(async (context) => {
  const { fullName, passed } = context as unknown as FinishedTest
  finishedTests += 1
  if (passed === false) await print(`when "${fullName}" failed`)
})
