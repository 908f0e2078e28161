import { existsSync, readFileSync } from 'node:fs'
import { SourceMap } from 'node:module'
import { fileURLToPath } from 'node:url'

const LOCATION = /(file:\/\/\/\S+\.m?js):(\d+):(\d+)/g

/**
 * Replaces each location in a compiled file by its location in the source. Node can do that too, but then
 * every test process reads all its source maps at startup, even if nothing fails.
 */
export const applySourceMaps = (text: string): string =>
  text.replace(LOCATION, (location, url: string, line: string, column: string) => {
    const file = new URL(`${url}.map`)
    if (!existsSync(file)) return location
    const map = new SourceMap(JSON.parse(readFileSync(file, 'utf8')))
    const entry = map.findEntry(Number(line) - 1, Number(column) - 1)
    if (!('originalSource' in entry)) return location
    const source = fileURLToPath(new URL(entry.originalSource, file))
    return `${source}:${entry.originalLine + 1}:${entry.originalColumn + 1}`
  })
