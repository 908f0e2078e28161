import { readFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Plugin } from 'esbuild'
import { embedScript } from '../../src/lib/embed-script.ts'

const CALL = /\bembedScript\(\s*'([^']+)',\s*import\.meta\.url,?\s*\)/g

/**
 * Replaces each call of `embedScript` with the script's text, so that a bundle reads no file for it.
 * `beforeRead` gets the path of each script.
 */
export const embedScripts = (beforeRead: (path: string) => Promise<void>): Plugin => ({
  name: 'embed scripts',
  setup: ({ onLoad }) => {
    onLoad({ filter: /\.ts$/ }, async ({ path }) => {
      const source = await readFile(path, 'utf8')
      if (!source.includes('embedScript(')) return undefined
      if (source.replace(CALL, '').includes('embedScript('))
        throw new Error(`${path}: embedScript takes a string literal and import.meta.url`)
      for (const [, script = ''] of source.matchAll(CALL))
        await beforeRead(join(dirname(path), script))
      const contents = source.replace(CALL, (_, script: string) =>
        JSON.stringify(embedScript(script, pathToFileURL(path))),
      )
      return { loader: 'ts', contents }
    })
  },
})
