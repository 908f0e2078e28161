// `serfnode volume ...`: the volumes of Compose services, on all hosts.

import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import type { ProjectOptions } from '../../../operations/project/find-project.ts'
import { askUnless } from '../../../operations/streams/confirm.ts'
import { acceptVolume } from '../../../operations/volumes/accept-volume.ts'
import { copyNow } from '../../../operations/volumes/copy-now.ts'
import { forgetLostVolume } from '../../../operations/volumes/forget-lost-volume.ts'
import { openVolumeCluster } from '../../../operations/volumes/host-access.ts'
import { removeCopy } from '../../../operations/volumes/remove-copy.ts'
import { listClusterVolumes } from '../../../operations/volumes/volume-listing.ts'
import { argument, defineCommand, jsonOption, option } from '../../command.ts'
import { projectOptions } from '../../options/project.ts'
import { renderVolumes } from '../../output/volume-table.ts'

export const volumeLs = defineCommand<{ json?: boolean }>({
  summary: 'list the volumes of services on all hosts, with their size and copies',
  description: 'For the states, see docs/reference/volumes.md.',
  arguments: [],
  options: [jsonOption()],
  examples: [['serfnode volume ls', 'what is where, and how old the standby copies are']],
  runsIn: 'anywhere',
  run: async ({ json }, context) => {
    const volumes = await listClusterVolumes(await openVolumeCluster(context), { withSizes: true })
    if (json) context.out.print(JSON.stringify(volumes, null, 2))
    else if (volumes.length === 0) context.err.line('no service has used a volume')
    else context.out.write(renderVolumes(volumes, context.out))
    return 0
  },
})

export const volumeCopy = defineCommand<ProjectOptions & { service: string; force?: boolean }>({
  summary: 'renew the standby copy of a service now',
  description:
    'Copies all volumes of the service. Returns when the other host has everything that was written before the command. See docs/data/standby.md.',
  arguments: [argument('<service>', 'SERVICE or PROJECT/SERVICE')],
  options: [
    option(
      '--force',
      'read all files, and copy even if the service is not ready or its data looks wiped',
    ),
    ...projectOptions(),
  ],
  examples: [['serfnode volume copy db', 'after a large import']],
  runsIn: 'anywhere',
  run: async (options, context) => {
    await copyNow(options, context)
    return 0
  },
})

export const volumeRm = defineCommand<{ name: string; on?: string; yes?: boolean }>({
  summary: 'delete a superseded volume, or a copy that is no longer needed',
  description:
    'A volume that has the current data of a service is deleted only by serfnode down -v.',
  arguments: [argument('<name>', 'the volume, as serfnode volume ls names it')],
  options: [
    option('--on <host>', 'its host, if several have one of that name'),
    option('-y, --yes', 'do not ask for confirmation'),
  ],
  examples: [['serfnode volume rm shop_data.superseded-20270115-020011-ab12', 'after a move']],
  runsIn: 'anywhere',
  run: async ({ name, on, yes }, context) => {
    const consent = askUnless(yes, `${commandPrefix(context)} ${context.argv.join(' ')}`, context)
    const host = await removeCopy({ name, on }, consent, context)
    context.err.line(`deleted volume ${name} from ${host}`)
    return 0
  },
})

export const volumeAccept = defineCommand<{ name: string; yes?: boolean }>({
  summary: 'start on a volume although its copy may be newer',
  description:
    'A service waits when another host may have newer data. This command ends that wait, once. A service waits in three cases:\n\n- Its host has booted, and has not heard from the host of its standby copy or unfinished move.\n- It has failover, and its host is in a minority.\n- Its host was restored from a snapshot that is older than the copy.\n\nSee docs/reference/standby.md.',
  arguments: [argument('<name>', 'the volume, as serfnode ps names it')],
  options: [option('-y, --yes', 'do not ask for confirmation')],
  examples: [
    ['serfnode volume accept shop_data', 'the other host is off, and nobody has promoted its copy'],
  ],
  runsIn: 'anywhere',
  run: async ({ name, yes }, context) => {
    const consent = askUnless(yes, `${commandPrefix(context)} volume accept ${name}`, context)
    const host = await acceptVolume(name, consent, context)
    context.err.line(`accepted ${name} on ${host}`)
    return 0
  },
})

export const volumeForget = defineCommand<{ name: string; yes?: boolean }>({
  summary: 'accept an empty volume in place of one that is gone',
  description:
    'A replica whose volume was removed waits, and serfnode ps names the volume. After this command it starts with an empty one. To keep the data instead, run serfnode promote if it has a copy, or restore the volume. See docs/data/volumes.md.',
  arguments: [argument('<name>', 'the volume, as serfnode ps names it')],
  options: [option('-y, --yes', 'do not ask for confirmation')],
  examples: [['serfnode volume forget shop_data', 'there is no backup to restore']],
  runsIn: 'anywhere',
  run: async ({ name, yes }, context) => {
    await forgetLostVolume(
      name,
      askUnless(yes, `${commandPrefix(context)} volume forget ${name}`, context),
      context,
    )
    context.err.line(`forgot volume ${name}`)
    return 0
  },
})
