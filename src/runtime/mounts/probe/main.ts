// The program `path-probe`, which runs in a helper. It prints a line of JSON for each argument:
// `scan:PATH`, `hash:PATH`, or `read:FOLDER` for the texts of the JSON files in it.
import { readdirSync, readFileSync } from 'node:fs'
import { scanPath } from './scan-path.ts'

const readTexts = (folder: string): string[] =>
  readdirSync(folder)
    .filter((name) => name.endsWith('.json'))
    .map((name) => readFileSync(`${folder}/${name}`, 'utf8'))

for (const argument of process.argv) {
  const [, action, path] = /^(scan|hash|read):(.+)$/.exec(argument) ?? []
  if (path === undefined) continue
  console.log(
    JSON.stringify(action === 'read' ? readTexts(path) : scanPath(path, action === 'hash')),
  )
}
