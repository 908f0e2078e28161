import { afterEach } from 'node:test'

/** Gives what a person wants to read when a test has failed, such as the log of a container. */
type Look = () => Promise<string> | string

const looks = new Set<Look>()
let ended = 0

const print = async (when: string): Promise<void> => {
  for (const look of looks) {
    try {
      const text = await look()
      if (text.trim() !== '') console.log(`${when}:\n${text.trimEnd()}`)
    } catch (error) {
      // What cannot be read any more must not hide the failure itself.
      console.log(`${when}, its logs cannot be read: ${error}`)
    }
  }
}

/**
 * Prints what `look` finds each time a test of this file fails, while the things of the test are still
 * there. Returns what to call before these are removed: a set-up that failed has no test to tell of it.
 */
export const printOnFailure = (look: Look): (() => Promise<void>) => {
  looks.add(look)
  return async () => {
    const printed = ended === 0 ? print('before the first test had ended') : undefined
    looks.delete(look)
    await printed
  }
}

// node:test knows it from 20.12 on; its types do not.
type Ended = { fullName: string; passed?: boolean }

afterEach(async (context) => {
  const { fullName, passed } = context as unknown as Ended
  ended += 1
  if (passed === false) await print(`when "${fullName}" had failed`)
})
