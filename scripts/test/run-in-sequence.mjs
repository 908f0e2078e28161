// Runs several test files in this process, one after another. Plain JavaScript, like the reporter.
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'

const [marker, ...programs] = process.argv.slice(2)
for (const program of programs) {
  await import(pathToFileURL(program).href)
  // Tests run in order, so this one tells the runner that all tests of the file have finished.
  await test(marker, () => {})
}
