import { stringify } from 'yaml'
import { mapStrings } from '../../../spec/compose/compose-value.ts'
import { defineCommand, jsonOption } from '../../command.ts'
import {
  type ProjectOptions,
  projectOptions,
  requireProject,
} from '../../services/project-options.ts'

type ConfigCommandOptions = ProjectOptions & { json?: boolean }

export const config = defineCommand<ConfigCommandOptions>({
  summary: 'print the resolved Compose file',
  description:
    'Reads a Compose file as Compose does and prints the result: variables, override files, `extends` and `include` are resolved, and each value is in its long form. Problems are reported as FILE:LINE:COLUMN: MESSAGE. Without --file, reads the compose.yaml in this folder or the nearest parent.',
  arguments: [],
  options: [...projectOptions(), jsonOption()],
  examples: [
    ['serfnode config', 'the project in this folder'],
    ['serfnode config -f compose.yaml -f test.yaml --json', 'merge two files'],
  ],
  runsIn: 'anywhere',
  run: async ({ json, ...options }, context) => {
    const { source: _, ...project } = await requireProject(options, context, 'config')
    // Escape `$`, so that the output is a valid Compose file again.
    const escaped = mapStrings(project, (text) => text.replaceAll('$', '$$$$'))
    if (json) context.out.line(JSON.stringify(escaped, null, 2))
    else context.out.write(stringify(escaped, { aliasDuplicateObjects: false }))
    return 0
  },
})
