import { lstat, mkdir, readFile, writeFile } from 'node:fs/promises'
import { dirname, join, relative, resolve } from 'node:path'
import { CommandError } from '../../../lib/command-error.ts'
import { listFiles } from '../../../lib/files.ts'
import { findInstalledFile } from '../../../operations/installed-files.ts'
import { serfnodeSchema } from '../../../spec/node-file/serfnode-yml.ts'
import { argument, defineCommand } from '../../command.ts'

type InitCommandOptions = { dir?: string }

/**
 * The template's first line points editors to this file. It is generated, so it is never outdated.
 */
const SCHEMA_FILE = 'serfnode.schema.json'

const templatesDir = (): string => {
  const template = findInstalledFile('templates/serfnode.yml')
  if (template) return dirname(template)
  throw new CommandError(
    'failed',
    'find the templates: they are missing in this installation of Serfnode',
  )
}

const exists = (path: string): Promise<boolean> =>
  lstat(path).then(
    () => true,
    () => false,
  )

export const init = defineCommand<InitCommandOptions>({
  summary: 'create a small, commented node project',
  description: 'Never overwrites a file: if one of the files exists, nothing is written.',
  arguments: [
    argument(
      '[dir]',
      'the folder for the project, created if it does not exist; default: the current folder',
    ),
  ],
  options: [],
  examples: [
    ['serfnode init my_node', 'write serfnode.yml and a Dockerfile into ./my_node'],
    [
      'docker run --rm -v $PWD:$PWD -w $PWD serfnode init',
      'the same, on a host that has only Docker',
    ],
  ],
  runsIn: 'anywhere',
  run: async ({ dir = '.' }, { cwd, out }) => {
    const target = resolve(cwd, dir)
    const templates = templatesDir()
    const contents = new Map<string, string>()
    for (const name of await listFiles(templates)) {
      contents.set(name, await readFile(join(templates, name), 'utf8'))
    }
    contents.set(SCHEMA_FILE, `${JSON.stringify(serfnodeSchema(), null, 2)}\n`)

    const existing: string[] = []
    for (const name of contents.keys()) if (await exists(join(target, name))) existing.push(name)
    if (existing.length > 0) {
      throw new CommandError(
        'exists',
        `write a project into ${dir}: these files exist already: ${existing.join(', ')}`,
        {
          hint: 'nothing was written; choose another folder: serfnode init DIR',
        },
      )
    }
    await mkdir(target, { recursive: true })
    for (const [name, text] of contents) {
      await mkdir(dirname(join(target, name)), { recursive: true })
      // Handler scripts must be executable even if the installation lost the template's mode.
      const mode = text.startsWith('#!') ? 0o777 : 0o666
      await writeFile(join(target, name), text, { flag: 'wx', mode })
      out.line(relative(cwd, join(target, name)) || name)
    }
    return 0
  },
})
