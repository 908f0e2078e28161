import { stringify } from 'yaml'
import { mapStrings } from '../../../spec/compose/compose-value.ts'
import { defineCommand, jsonOption } from '../../command.ts'
import {
  type ProjectOptions,
  projectOptions,
  requireProject,
} from '../../services/project-options.ts'

type Options = ProjectOptions & { json?: boolean }

export const config = defineCommand<Options>({
  summary: 'show what a Compose file says',
  description:
    'Reads a Compose file as Compose does, and prints the result: with variables, other files, `extends` and `include` put in, and each value in its long form. Problems are shown as FILE:LINE:COLUMN: MESSAGE. Without --file, the compose.yaml of this folder or the nearest one above is read.',
  arguments: [],
  options: [...projectOptions(), jsonOption()],
  examples: [
    ['serfnode config', 'the project in this folder'],
    ['serfnode config -f compose.yaml -f test.yaml --json', 'two files on top of each other'],
  ],
  place: 'anywhere',
  run: async ({ json, ...options }, context) => {
    const project = await requireProject(options, context, 'config')
    // What is printed is a Compose file again.
    const shown = mapStrings(project, (text) => text.replaceAll('$', '$$$$'))
    if (json) context.out.line(JSON.stringify(shown, null, 2))
    else context.out.write(stringify(shown, { aliasDuplicateObjects: false }))
    return 0
  },
})
