import { readFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { CommandError } from '../../lib/command-error.ts'
import { loadSources } from '../../spec/compose/load/load-sources.ts'
import { toProjectName } from '../../spec/compose/load/project-name.ts'
import { childOf, entriesOf, textOf } from '../../spec/compose/load/source-node.ts'
import { createDiagnostics } from '../../spec/yaml/config-error.ts'
import { type ProjectContext, withProjectFiles } from '../project/project-files.ts'
import { findExisting, findInstalledFolder, writeProjectFiles } from './project-files.ts'

/** The first that does not exist is written. GitLab reads only one file, which most projects have. */
export const WORKFLOW_FILES = {
  github: ['.github/workflows/serfnode.yml'],
  gitlab: ['.gitlab-ci.yml', 'serfnode.gitlab-ci.yml'],
} as const

export type CiService = keyof typeof WORKFLOW_FILES

/** Writes a workflow for the project in the context's folder. It overwrites nothing. */
export const addWorkflow = async (service: CiService, context: ProjectContext) => {
  const existing = await findExisting(context.cwd, WORKFLOW_FILES[service])
  const file = WORKFLOW_FILES[service].find((name) => !existing.includes(name))
  if (file === undefined) {
    throw new CommandError('exists', `write a workflow: ${existing.at(-1)} exists already`, {
      hint: 'nothing was written; for a new one, delete that file first',
    })
  }
  const { project, cluster } = await findNames(context)
  const folder = findInstalledFolder('workflows', 'github.yml')
  const text = (await readFile(join(folder, `${service}.yml`), 'utf8'))
    .replace('PROJECT: "shop"', () => `PROJECT: ${JSON.stringify(project)}`)
    .replace('CLUSTER: "shop"', () => `CLUSTER: ${JSON.stringify(cluster)}`)
  await writeProjectFiles(context.cwd, new Map([[file, text]]))
  return { file, project, cluster, mergeInto: existing[0] }
}

/** A runner's folder has another name and no `.env`, and a project of another name has empty volumes. */
const findNames = async (context: ProjectContext) => {
  // Variables that only the runner will have are no obstacle, unless the name needs them.
  const diagnostics = createDiagnostics()
  const sources = await withProjectFiles(context, (files) => loadSources({ ...files, diagnostics }))
  const project = sources?.name ?? toProjectName(basename(context.cwd))
  const isUnreadable = diagnostics.hasProblems() && entriesOf(sources?.root).length === 0
  const isUnresolved = textOf(childOf(sources?.root, 'name')).includes('$')
  if (project === '' || isUnreadable || isUnresolved) {
    throw new CommandError('usage', 'write a workflow: the name of the project is not known', {
      hint: 'nothing was written; check the Compose file and its name with: serfnode config',
    })
  }
  const named = textOf(childOf(childOf(sources?.root, 'x-serfnode'), 'cluster'))
  return { project, cluster: named === '' || named.includes('$') ? project : named }
}
