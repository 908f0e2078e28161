import { defineComposeCommand } from '../../compose/define-command.ts'
import {
  CONFIG_DESCRIPTION,
  type ConfigOptions,
  configArguments,
  configOptions,
  UNSUPPORTED_CONFIG_FLAGS,
} from '../../config/options.ts'
import { printConfig } from '../../config/print-config.ts'

export const composeConfig = defineComposeCommand<ConfigOptions>({
  summary: 'check and print the resolved Compose file',
  description: CONFIG_DESCRIPTION,
  arguments: configArguments(),
  options: configOptions(),
  unsupported: UNSUPPORTED_CONFIG_FLAGS,
  examples: [
    ['serfnode compose config -q', 'only check the project in this folder'],
    ['serfnode compose --profile debug config --services', 'what this profile would run'],
  ],
  run: async (options, context) => {
    await printConfig({ options, context, command: 'compose' })
    return 0
  },
})
