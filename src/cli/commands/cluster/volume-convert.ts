import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { askUnless } from '../../../operations/streams/confirm.ts'
import {
  type ConvertOptions,
  cancelConversion,
  convertFolder,
} from '../../../operations/volumes/convert/convert-folder.ts'
import { argument, defineCommand, option } from '../../command.ts'
import { projectOptions } from '../../options/project.ts'

export const volumeConvert = defineCommand<ConvertOptions & { cancel?: boolean; yes?: boolean }>({
  summary: 'turn a mounted folder into a volume, which can move to other hosts',
  description:
    'Copies the folder on the host that has it, leaves it as it is, and prints the change to the Compose file. The services that mount it are stopped for the last changes, and stay stopped until serfnode up with the changed file. See docs/data/volumes.md.',
  arguments: [
    argument('<path>', 'the folder, as the Compose file names it'),
    argument('[name]', "the volume's name in the file; default: that of the folder"),
  ],
  options: [
    option('--cancel', 'go back to the folder'),
    option('-y, --yes', 'do not ask for confirmation'),
    ...projectOptions(),
  ],
  examples: [
    ['serfnode volume convert ./data', 'then change the file, and run up'],
    ['serfnode volume convert /srv/pg db', 'call the volume db'],
  ],
  runsIn: 'anywhere',
  run: async ({ cancel, yes, ...options }, context) => {
    const consent = askUnless(yes, `${commandPrefix(context)} ${context.argv.join(' ')}`, context)
    await (cancel ? cancelConversion : convertFolder)(options, consent, context)
    return 0
  },
})
