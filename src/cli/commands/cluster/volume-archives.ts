import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { askUnless } from '../../../operations/streams/confirm.ts'
import { exportArchive } from '../../../operations/volumes/archives/export-archive.ts'
import {
  type ImportRequest,
  importArchive,
} from '../../../operations/volumes/archives/import-archive.ts'
import type { ExportRequest } from '../../../operations/volumes/archives/require-omissions.ts'
import { argument, defineCommand, listOption, option } from '../../command.ts'

export const volumeExport = defineCommand<ExportRequest>({
  summary: 'write a consistent tar archive of a project, service or volume',
  description:
    'All volumes are of one moment, on whichever hosts they are. Each host first makes a copy, for which it needs room. The services are paused for the last changes, unless the standby of a volume says otherwise. For a project or service it fails if the archive would lack data, such as a mounted folder, that --without does not name. See docs/data/dumps-and-archives.md.',
  arguments: [
    argument('<name>', 'a volume as serfnode volume ls names it, or else a project or a service'),
  ],
  options: [
    option('-o, --output <file>', 'default: standard output'),
    option('--on <host>', "a volume's host, if several have one of that name"),
    listOption('--without <name>', 'accept that the archive lacks this data; repeatable'),
  ],
  examples: [
    ['serfnode volume export shop -o shop.tar', 'all volumes, while the shop runs'],
    ['serfnode volume export shop/db -o db.tar', 'those of one service'],
    [
      'serfnode volume export shop -o shop.tar --without ./uploads',
      'if a mounted folder is saved otherwise',
    ],
  ],
  runsIn: 'anywhere',
  run: async (options, context) => {
    await exportArchive(options, context)
    return 0
  },
})

export const volumeImport = defineCommand<ImportRequest & { yes?: boolean }>({
  summary: 'restore a project, service or volume from a tar archive',
  description:
    'Nothing changes until the whole archive has arrived. Then the services are restarted on the new data, and the old data is kept under another name. It also works while their host is dead, and before the first up. See docs/data/dumps-and-archives.md.',
  arguments: [
    argument('<name>', 'what to restore: a volume such as shop_data, a project or a service'),
    argument('[file]', 'a tar archive, which may be gzipped; default: standard input'),
  ],
  options: [
    option('--on <host>', 'default: the host that has the data, or else one that fits'),
    option('--as <project>', 'restore into a project of this name'),
    option('-y, --yes', 'do not ask before replacing a volume'),
  ],
  examples: [
    ['serfnode volume import shop shop.tar', 'restore a backup'],
    ['serfnode volume import shop/db shop.tar', 'only one service of it'],
  ],
  runsIn: 'anywhere',
  run: async ({ yes, ...request }, context) => {
    const consent = askUnless(yes, `${commandPrefix(context)} ${context.argv.join(' ')}`, context)
    await importArchive(request, consent, context)
    return 0
  },
})
