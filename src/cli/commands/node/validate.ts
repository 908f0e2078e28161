import { stat } from 'node:fs/promises'
import { dirname, relative, resolve } from 'node:path'
import {
  type NodeProject,
  readNodeProject,
  readNodeProjectFile,
} from '../../../spec/node-file/project.ts'
import { ConfigError, formatProblem } from '../../../spec/yaml/config-error.ts'
import { findProjectHandlers } from '../../build/project-handlers.ts'
import { argument, defineCommand, jsonOption } from '../../command.ts'
import { printable } from '../../output/printable.ts'
import { warn } from '../../output/screen.ts'

type Options = { path?: string; json?: boolean }

const isFolder = (path: string): Promise<boolean> =>
  stat(path).then(
    (found) => found.isDirectory(),
    () => false,
  )

/** The project at `path`, a folder or a YAML file. Throws ConfigError, with paths as given. */
export const readProjectAt = async (cwd: string, path: string): Promise<NodeProject> => {
  const whole = resolve(cwd, path)
  const shown = relative(cwd, whole) || '.'
  // From here on up the path gets longer than the whole one.
  const known = shown.startsWith('..') || cwd !== process.cwd() ? whole : shown
  return (await isFolder(whole)) || !/\.ya?ml$/.test(path)
    ? readNodeProject(known)
    : readNodeProjectFile(known)
}

export const validate = defineCommand<Options>({
  summary: 'check a serfnode.yml and its handlers',
  description:
    'Prints each problem on a line of its own as FILE:LINE:COLUMN: MESSAGE. The exit code is then 2.',
  arguments: [argument('[path]', 'a folder or a file; default: the current folder')],
  options: [jsonOption()],
  examples: [
    ['serfnode validate', 'check ./serfnode.yml'],
    ['serfnode validate web/serfnode.yml --json', 'the result as JSON, for a program'],
  ],
  place: 'anywhere',
  run: async ({ path = '.', json }, { cwd, out, err }) => {
    try {
      const project = await readProjectAt(cwd, path)
      const { path: file, role, children, expose } = project
      const handlers = await findProjectHandlers(resolve(cwd, dirname(file)), project.handlers)
      const warnings = [...project.warnings, ...handlers.warnings]
      const names = children.map(({ name }) => name)
      if (json) {
        const images = [...new Set(children.map(({ image }) => image))]
        const found = { ok: true, file, role, children: names, images, expose, warnings }
        out.line(JSON.stringify(found, null, 2))
      } else {
        for (const warning of warnings) warn(err, warning)
        const what = names.length > 0 ? `children ${names.join(', ')}` : 'no children'
        out.line(`${out.paint('green', 'OK')} ${printable(`${file}: role ${role}, ${what}`)}`)
      }
      return 0
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error
      if (json) out.line(JSON.stringify({ ok: false, problems: error.problems }, null, 2))
      else for (const problem of error.problems) out.line(printable(formatProblem(problem)))
      return 2
    }
  },
})
