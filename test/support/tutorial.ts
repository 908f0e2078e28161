// Follows a page from top to bottom. A step is an `sh` block, with the `text` block after it as its output.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { normalizeOutput, ROOT } from './docs.ts'
import { eventually } from './eventually.ts'

type Step = { commands: string; shown: string[] }

const STEP = /```sh\n([\s\S]*?)```\n(?:\n```text\n([\s\S]*?)```)?/g

const readSteps = (text: string): Step[] =>
  [...text.matchAll(STEP)].map(([, commands = '', shown = '']) => ({
    commands,
    shown: shown.split('\n').filter((line) => line !== '' && line !== '...'),
  }))

/** A shown line that ends in `...` stands for any line that begins like it. */
const assertShows = (output: string, shown: readonly string[]): void => {
  const lines = output.split('\n').map(normalizeOutput)
  const isPrinted = (line: string): boolean =>
    line.endsWith('...')
      ? lines.some((printed) => printed.startsWith(line.slice(0, -3)))
      : lines.includes(line)
  const missing = shown.filter((line) => !isPrinted(normalizeOutput(line)))
  assert.deepEqual(missing, [], `the page shows ${JSON.stringify(missing)}, but it was:\n${output}`)
}

/** `page` is a path in the project. With `heading`, only that section is followed. */
export const openTutorial = (
  page: string,
  run: (commands: string) => Promise<string>,
  heading?: string,
) => {
  const whole = readFileSync(join(ROOT, page), 'utf8')
  const text = heading ? (whole.split(`\n## ${heading}\n`)[1]?.split('\n## ')[0] ?? '') : whole
  const steps = readSteps(text)
  const take = (part: string) => {
    const step = steps.shift()
    if (!step?.commands.includes(part)) assert.fail(`${page}: the next step is ${step?.commands}`)
    return async (): Promise<string> => {
      const output = await run(step.commands)
      assertShows(output, step.shown)
      return output
    }
  }
  const blocks = (language: string): string[] =>
    [...text.matchAll(new RegExp(`\`\`\`${language}\\n([\\s\\S]*?)\`\`\``, 'g'))].map(
      ([, block = '']) => block,
    )
  return {
    blocks,
    /** The first block of a language, which the reader saves as a file. */
    file: (language: string): string => blocks(language)[0] ?? assert.fail(`no ${language}`),
    /** Runs the next step, which must contain `part`, and returns its output. */
    follow: (part: string): Promise<string> => take(part)(),
    /** The same, for a step that the reader repeats or waits for. */
    repeat: (part: string, within?: number): Promise<string> =>
      eventually(take(part), { every: 1_000, within }),
    assertFinished: (): void => assert.deepEqual(steps, []),
  }
}
