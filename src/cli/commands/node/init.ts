import { join, relative, resolve } from 'node:path'
import { CommandError } from '../../../lib/command-error.ts'
import { addRecipe } from '../../../operations/init/add-recipe.ts'
import {
  addWorkflow,
  type CiService,
  WORKFLOW_FILES,
} from '../../../operations/init/add-workflow.ts'
import {
  findExisting,
  findInstalledFolder,
  readProjectFiles,
  writeProjectFiles,
} from '../../../operations/init/project-files.ts'
import {
  type ConvertedRecipe,
  convertRecipe,
} from '../../../operations/migrations/recipes/convert-recipe.ts'
import { chooseFolder } from '../../../operations/project/find-project.ts'
import { serfnodeSchema } from '../../../spec/node-file/serfnode-yml.ts'
import { argument, type CommandContext, defineCommand, option } from '../../command.ts'

type InitCommandOptions = { dir?: string; recipe?: string; ci?: CiService }

/**
 * The template's first line points editors to this file. It is generated, so it is never outdated.
 */
const SCHEMA_FILE = 'serfnode.schema.json'

export const init = defineCommand<InitCommandOptions>({
  summary:
    'create a small, commented node project, or add a database or a CI workflow to a project',
  description:
    'If one of the files exists, nothing is written. Only the folder of a recipe that 1.18.0 wrote is changed: --recipe converts it, and keeps its old files.',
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
    option(
      '--ci <service>',
      'write a workflow that deploys each push, and a preview of each pull request',
    )
      .choices(Object.keys(WORKFLOW_FILES))
      .conflicts('recipe'),
  ],
  examples: [
    ['serfnode init my_node', 'write serfnode.yml and a Dockerfile into ./my_node'],
    [
      'docker run --rm -v $PWD:$PWD -w $PWD serfnode init',
      'the same, on a host that has only Docker',
    ],
    ['serfnode init --recipe postgres', 'write PostgreSQL for three hosts into ./postgres'],
    ['serfnode init --ci github', 'in the root of a repository: deploy it with GitHub Actions'],
  ],
  runsIn: 'anywhere',
  run: async ({ dir = '.', recipe, ci }, context) => {
    if (ci !== undefined) await writeWorkflow(ci, dir, context)
    else if (recipe !== undefined) await writeRecipe(recipe, dir, context)
    else await writeNodeProject(dir, context)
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
  const converted = await convertRecipe(name, target)
  if (converted) {
    for (const line of describeConversion(converted, shown)) out.line(line)
    return
  }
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
    out.print(`\n${include}`)
  }
  out.line(
    `Your services reach the database as db. Its settings are in ${shown(name)}/compose.yaml.`,
  )
  out.line(`Then deploy${target === cwd ? '' : `, in ${dir}`}: serfnode up`)
}

const describeConversion = (
  { folder, oldFiles, lost }: ConvertedRecipe,
  shown: (file: string) => string,
): string[] => {
  const state = `${shown(folder) || 'This folder'} takes the recipe's programs and services from Serfnode.`
  if (oldFiles === undefined) return [state, 'Nothing was changed.']
  return [
    state,
    `Its old files are in ${shown(oldFiles)}, which you can delete once all runs.`,
    lost.length > 0 ? 'These edits are NOT carried over:' : 'All your edits are kept.',
    ...lost.map((edit) => `  ${edit}`),
    'Then deploy, which keeps the data and updates one member at a time: serfnode up',
  ]
}

const writeWorkflow = async (
  ci: CiService,
  dir: string,
  context: CommandContext,
): Promise<void> => {
  const { out } = context
  // Behind a symlink, `up` may name the project after either path.
  const cwd = await chooseFolder({}, { ...context, cwd: resolve(context.cwd, dir) })
  const { file, project, cluster, mergeInto } = await addWorkflow(ci, { ...context, cwd })
  out.print(`${join(dir, file)}\n`)
  if (mergeInto) out.line(`Move its content into ${join(dir, mergeInto)}, which was not changed.`)
  out.line(
    `It deploys the project ${project} to the cluster ${cluster}. For other names, edit its PROJECT and CLUSTER.`,
  )
  out.line('Set the variables that its first lines list.')
  out.line('For previews, take the route from $SITE, and x-serfnode.cluster from $CLUSTER.')
  out.line("Give previews other secrets than production's, above all for x-serfnode.backup.")
  out.line('With an env_command, install its program in the jobs, and give them its key.')
  out.line('See docs/deploy/teams-and-ci.md.')
}
