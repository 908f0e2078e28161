import { join, relative, resolve } from 'node:path'
import { CommandError } from '../../../lib/command-error.ts'
import { addRecipe } from '../../../operations/init/add-recipe.ts'
import {
  findExisting,
  findInstalledFolder,
  readProjectFiles,
  writeProjectFiles,
} from '../../../operations/init/project-files.ts'
import { serfnodeSchema } from '../../../spec/node-file/serfnode-yml.ts'
import { argument, type CommandContext, defineCommand, option } from '../../command.ts'

type InitCommandOptions = { dir?: string; recipe?: string }

/**
 * The template's first line points editors to this file. It is generated, so it is never outdated.
 */
const SCHEMA_FILE = 'serfnode.schema.json'

export const init = defineCommand<InitCommandOptions>({
  summary: 'create a small, commented node project, or add a replicated database to a project',
  description: 'Never overwrites a file: if one of the files exists, nothing is written.',
  arguments: [
    argument(
      '[dir]',
      'the folder for the project, created if it does not exist; default: the current folder',
    ),
  ],
  options: [
    option(
      '--recipe <name>',
      'write a replicated database for a Compose project, postgres or mariadb, and add its passwords to .env',
    ),
  ],
  examples: [
    ['serfnode init my_node', 'write serfnode.yml and a Dockerfile into ./my_node'],
    [
      'docker run --rm -v $PWD:$PWD -w $PWD serfnode init',
      'the same, on a host that has only Docker',
    ],
    ['serfnode init --recipe postgres', 'write PostgreSQL for three hosts into ./postgres'],
  ],
  runsIn: 'anywhere',
  run: async ({ dir = '.', recipe }, context) => {
    await (recipe === undefined
      ? writeNodeProject(dir, context)
      : writeRecipe(recipe, dir, context))
    return 0
  },
})

const writeNodeProject = async (dir: string, { cwd, out }: CommandContext): Promise<void> => {
  const target = resolve(cwd, dir)
  const files = await readProjectFiles(findInstalledFolder('templates', 'serfnode.yml'))
  files.set(SCHEMA_FILE, `${JSON.stringify(serfnodeSchema(), null, 2)}\n`)
  const existing = await findExisting(target, files.keys())
  if (existing.length > 0) {
    throw new CommandError(
      'exists',
      `write a project into ${dir}: these files exist already: ${existing.join(', ')}`,
      { hint: 'nothing was written; choose another folder: serfnode init DIR' },
    )
  }
  await writeProjectFiles(target, files)
  for (const name of files.keys()) out.line(relative(cwd, join(target, name)))
}

const writeRecipe = async (name: string, dir: string, context: CommandContext): Promise<void> => {
  const { cwd, out } = context
  const target = resolve(cwd, dir)
  const shown = (file: string): string => relative(cwd, resolve(target, file))
  const { files, generated, kept, include, composeFile } = await addRecipe(name, target)
  for (const file of files) out.line(shown(file))
  out.line('')
  if (generated.length > 0)
    out.line(
      `New passwords in ${shown('.env')}: ${generated.join(', ')}. Keep that file out of Git.`,
    )
  if (kept.length > 0) out.line(`${shown('.env')} has ${kept.join(', ')} already.`)
  if (composeFile !== undefined) {
    out.line(`Add this to ${shown(composeFile)}, which must not have its own service db:`)
    out.line(`\n${include}`)
  }
  out.line(
    `Your services reach the database as db. Its settings are in ${shown(name)}/compose.yaml.`,
  )
  out.line(`Then deploy${target === cwd ? '' : `, in ${dir}`}: serfnode up`)
}
