import { writeFile } from 'node:fs/promises'
import { fileURLToPath } from 'node:url'
import { serfnodeSchema } from '../src/spec/node-file/serfnode-yml.ts'
import { cliIndexPage } from './docs/commands/command-pages.ts'
import { composeKeysPage } from './docs/compose-keys-page.ts'
import { composeSchema } from './docs/extension/compose-schema.ts'
import { extensionPage } from './docs/extension/extension-page.ts'
import { settingsPage } from './docs/serfnode-yml-page.ts'

/** The files that are generated from the source, by their path in the project. */
export const generatedFiles = (): Record<string, string> => ({
  'docs/reference/cli.md': cliIndexPage(),
  'docs/reference/compose-keys.md': composeKeysPage(),
  'docs/reference/serfnode-yml.md': settingsPage(),
  'docs/reference/x-serfnode.md': extensionPage(),
  'x-serfnode.schema.json': `${JSON.stringify(composeSchema(), null, 2)}\n`,
  'serfnode.schema.json': `${JSON.stringify(serfnodeSchema(), null, 2)}\n`,
})

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  for (const [path, text] of Object.entries(generatedFiles())) {
    await writeFile(new URL(`../${path}`, import.meta.url), text)
    console.log(`wrote ${path}`)
  }
}
