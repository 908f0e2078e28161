import { askUnless } from '../../../operations/streams/confirm.ts'
import { exportVolume } from '../../../operations/volumes/export-volume.ts'
import { importVolume } from '../../../operations/volumes/import-volume.ts'
import { argument, defineCommand, option } from '../../command.ts'

export const volumeExport = defineCommand<{ name: string; output?: string; on?: string }>({
  summary: 'write a consistent tar archive of a volume on any host',
  description:
    'Its host first makes a copy, for which it needs room. The services are paused for the last changes, unless the standby of the volume says otherwise. See docs/guides/backups.md.',
  arguments: [argument('<name>', 'the volume, as serfnode volume ls names it')],
  options: [
    option('-o, --output <file>', 'default: standard output'),
    option('--on <host>', 'its host, if several have one of that name'),
  ],
  examples: [['serfnode volume export shop_data -o shop.tar', 'while the shop runs']],
  runsIn: 'anywhere',
  run: async (options, context) => {
    await exportVolume(options, context)
    return 0
  },
})

export const volumeImport = defineCommand<{
  name: string
  file?: string
  on?: string
  yes?: boolean
}>({
  summary: 'fill a volume on any host from a tar archive',
  description:
    'Nothing changes until the whole archive has arrived. Then the services of the volume are restarted on the new data, and the old data is kept under another name. See docs/guides/backups.md.',
  arguments: [
    argument('<name>', 'the volume, such as shop_data'),
    argument('[file]', 'a tar archive, which may be gzipped; default: standard input'),
  ],
  options: [
    option('--on <host>', 'default: the host that has the volume, or else this one'),
    option('-y, --yes', 'do not ask before replacing a volume'),
  ],
  examples: [['serfnode volume import shop_data shop.tar', 'restore a backup']],
  runsIn: 'anywhere',
  run: async ({ yes, ...request }, context) => {
    const consent = askUnless(yes, `serfnode ${context.argv.join(' ')}`, context)
    await importVolume(request, consent, context)
    return 0
  },
})
