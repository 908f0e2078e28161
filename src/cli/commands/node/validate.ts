import { stat } from 'node:fs/promises'
import { dirname, relative, resolve } from 'node:path'
import { printable } from '../../../lib/terminal/printable.ts'
import { warnInLines } from '../../../lib/terminal/screen.ts'
import { findProjectHandlers } from '../../../operations/build/project-handlers.ts'
import {
  type NodeProject,
  readNodeProject,
  readNodeProjectFile,
} from '../../../spec/node-file/project.ts'
import { ConfigError, formatProblem } from '../../../spec/yaml/config-error.ts'
import { argument, defineCommand, jsonOption } from '../../command.ts'

type ValidateCommandOptions = { path?: string; json?: boolean }

const isFolder = (path: string): Promise<boolean> =>
  stat(path).then(
    (stats) => stats.isDirectory(),
    () => false,
  )

/**
 * Reads the project at `path`, a folder or a YAML file. Throws ConfigError, with paths as given.
 */
const readProjectAt = async (cwd: string, path: string): Promise<NodeProject> => {
  const absolutePath = resolve(cwd, path)
  const relativePath = relative(cwd, absolutePath) || '.'
  // Outside the current folder, the absolute path is easier to read than the relative one.
  const displayPath =
    relativePath.startsWith('..') || cwd !== process.cwd() ? absolutePath : relativePath
  return (await isFolder(absolutePath)) || !/\.ya?ml$/.test(path)
    ? readNodeProject(displayPath)
    : readNodeProjectFile(displayPath)
}

export const validate = defineCommand<ValidateCommandOptions>({
  summary: 'check a serfnode.yml and its handlers',
  description:
    'Prints each problem as FILE:LINE:COLUMN: MESSAGE, and exits with 2 if there are any.',
  arguments: [argument('[path]', 'a folder or a file; default: the current folder')],
  options: [jsonOption()],
  examples: [
    ['serfnode validate', 'check ./serfnode.yml'],
    ['serfnode validate web/serfnode.yml --json', 'the result as JSON'],
  ],
  runsIn: 'anywhere',
  run: async ({ path = '.', json }, { cwd, out, err }) => {
    try {
      const project = await readProjectAt(cwd, path)
      const { path: file, role, children, expose } = project
      const handlers = await findProjectHandlers(resolve(cwd, dirname(file)), project.handlers)
      const warnings = [...project.warnings, ...handlers.warnings]
      const names = children.map(({ name }) => name)
      if (json) {
        const images = [...new Set(children.map(({ image }) => image))]
        const result = { ok: true, file, role, children: names, images, expose, warnings }
        out.print(JSON.stringify(result, null, 2))
      } else {
        for (const warning of warnings) warnInLines(err, warning)
        const summary = names.length > 0 ? `children ${names.join(', ')}` : 'no children'
        out.print(`${out.paint('green', 'OK')} ${printable(`${file}: role ${role}, ${summary}`)}`)
      }
      return 0
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error
      if (json) out.print(JSON.stringify({ ok: false, problems: error.problems }, null, 2))
      else for (const problem of error.problems) out.line(formatProblem(problem))
      return 2
    }
  },
})
