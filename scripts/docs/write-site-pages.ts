// Writes the pages that only the website has. site/pages.ts lays them over those of docs/.
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ROOT } from '../setup/paths.ts'
import { cliReferencePages } from './commands/command-pages.ts'

const folder = join(ROOT, 'site/.cache/generated/reference')
await rm(folder, { recursive: true, force: true })
await mkdir(folder, { recursive: true })
for (const [name, text] of Object.entries(await cliReferencePages()))
  await writeFile(join(folder, name), text)
