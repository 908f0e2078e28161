// Runs several test files in this process, one after another. Plain JavaScript, as the reporter is.
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'

const [mark, ...programs] = process.argv.slice(2)
for (const program of programs) {
  await import(pathToFileURL(program).href)
  // Tests run in their order, so this one tells the runner that all of the file have ended.
  await test(mark, () => {})
}
