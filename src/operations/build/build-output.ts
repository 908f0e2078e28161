import { stripVTControlCharacters } from 'node:util'
import type { BuildProgress } from '../../drivers/docker/api/build.ts'
import { printableLines } from '../../lib/terminal/printable.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import type { Screen } from '../../lib/terminal/screen.ts'

/** Hides the login in a URL, such as the token of a Git context. */
export const redactUrls = (text: string): string => text.replace(/(https?:\/\/)[^/\s]+@/g, '$1...@')

/** Prints the progress of a build: its steps with their output, and pulls on a single line. */
export const createBuildOutput = (screen: Screen) => {
  const progress = createProgress(screen)
  let step: string | undefined
  let started = false
  return {
    line({ stream, status, id, sentMegabytes }: BuildProgress): void {
      if (sentMegabytes !== undefined) {
        progress.update(`sending the build context: ${sentMegabytes} MB so far`)
        return
      }
      if (status !== undefined && status !== '') {
        // Without a terminal, the progress bars of a pull would become thousands of lines.
        const isHiddenBar = id !== undefined && !screen.isTty
        if (!isHiddenBar) progress.update(redactUrls([id, status].filter(Boolean).join(': ')))
        return
      }
      // The classic builder colours the standard error of a step.
      const plain = stripVTControlCharacters(stream ?? '').replaceAll('\r', '')
      const text = printableLines(redactUrls(plain))
      if (text.trim() === '' && !started) return
      started = true
      progress.done()
      const stepMatch = /^Step (?:.+ )?\d+\/\d+ : .*/.exec(text)
      if (stepMatch) step = stepMatch[0]
      screen.write(screen.paint(stepMatch ? 'bold' : 'dim', text.replace(/\n$/, '')))
      if (text.endsWith('\n')) screen.write('\n')
    },
    /** The current or most recent step. */
    step: (): string | undefined => step,
    done: (): void => progress.done(),
  }
}
