import { defineCommand, jsonOption } from '../../command.ts'
import {
  CONFIG_DESCRIPTION,
  type ConfigOptions,
  configArguments,
  configOptions,
} from '../../config/options.ts'
import { printConfig } from '../../config/print-config.ts'
import { projectOptions } from '../../options/project.ts'

export const config = defineCommand<ConfigOptions & { json?: boolean }>({
  summary: 'print the resolved Compose file',
  description: CONFIG_DESCRIPTION,
  arguments: configArguments(),
  options: [...projectOptions(), ...configOptions(), jsonOption()],
  examples: [
    ['serfnode config', 'the project in this folder'],
    ['serfnode config -f compose.yaml -f test.yaml --json', 'merge two files'],
  ],
  runsIn: 'anywhere',
  run: async ({ json, ...rest }, context) => {
    const options: ConfigOptions = { ...rest, ...(json && { format: 'json' }) }
    await printConfig({ options, context, command: 'config' })
    return 0
  },
})
