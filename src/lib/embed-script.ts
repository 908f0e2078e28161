// Scripts that run on a bare server, in a user's image or in another node's are sent as text.
import { readFileSync } from 'node:fs'
import { shellQuote } from './strings.ts'

/**
 * The text of a script beside a module, with its comment lines emptied. Bundling replaces each call
 * with its result, so the arguments must be a string literal and `import.meta.url`.
 */
export const embedScript = (path: string, moduleUrl: string | URL): string =>
  readFileSync(new URL(path, moduleUrl), 'utf8').replace(/^ *#.*|\r/gm, '')

/** For a shell that reads the script from its input, and so has no arguments. */
export const withVariables = (script: string, values: Record<string, string | number>): string =>
  Object.entries(values)
    .map(([name, value]) => `${name}=${shellQuote(String(value))}\n`)
    .join('') + script
