import { existsSync, readFileSync } from 'node:fs'
import { SourceMap } from 'node:module'
import { fileURLToPath } from 'node:url'

const PLACE = /(file:\/\/\/\S+\.m?js):(\d+):(\d+)/g

/**
 * The text with each place in a compiled file replaced by its place in the source. Node can do that too, but
 * then every test process reads all its maps at its start, also if nothing fails.
 */
export const inSources = (text: string): string =>
  text.replace(PLACE, (place, url: string, line: string, column: string) => {
    const file = new URL(`${url}.map`)
    if (!existsSync(file)) return place
    const map = new SourceMap(JSON.parse(readFileSync(file, 'utf8')))
    const found = map.findEntry(Number(line) - 1, Number(column) - 1)
    if (!('originalSource' in found)) return place
    const source = fileURLToPath(new URL(found.originalSource, file))
    return `${source}:${found.originalLine + 1}:${found.originalColumn + 1}`
  })
