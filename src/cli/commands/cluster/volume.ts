// `serfnode volume ...`: the volumes of Compose services, on all hosts.

import { requireHost } from '../../../connect/nodes/find-host.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { toServiceKey } from '../../../lib/replica-key.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import { awaitCluster } from '../../../operations/hosts/await-cluster.ts'
import { requireConsent } from '../../../operations/streams/confirm.ts'
import { forgetVolumes } from '../../../operations/volumes/forget-volumes.ts'
import { openHostAccess, openVolumeCluster } from '../../../operations/volumes/host-access.ts'
import {
  type ListedVolume,
  listClusterVolumes,
  requireVolume,
} from '../../../operations/volumes/volume-listing.ts'
import { removeAnchors } from '../../../runtime/volumes/anchors/anchor-container.ts'
import { parseCopyName } from '../../../spec/service/volume-copies.ts'
import { formatAge, formatSize } from '../../../spec/units.ts'
import { isUnderWay, nameOfHost, shortVolumeName } from '../../../views/diagnosis/custody-notes.ts'
import type { PlacementView } from '../../../views/placement-view.ts'
import type { VolumeView } from '../../../views/volume-view.ts'
import { argument, defineCommand, jsonOption, option } from '../../command.ts'
import { type Column, renderTable } from '../../output/table.ts'

/** The length to which `ps` abbreviates the name of an anonymous volume. */
const MIN_PREFIX_LENGTH = 12

const COLUMNS: readonly Column<ListedVolume>[] = [
  { title: 'VOLUME', value: ({ name }) => shortVolumeName(name), rank: 0, overflow: 'never' },
  { title: 'SERVICE', value: ({ service = '-' }) => service, rank: 4 },
  { title: 'HOST', value: ({ host }) => host, rank: 1 },
  {
    title: 'SIZE',
    value: ({ bytes }) => (bytes === undefined ? '-' : formatSize(bytes)),
    rank: 3,
    overflow: 'never',
  },
  { title: 'STATE', value: ({ state }) => state, rank: 2, overflow: 'never' },
  {
    title: 'COPIES',
    value: ({ copies }) =>
      copies
        .map(({ host, taken }) => `${host}, ${formatAge(Date.now() - Date.parse(taken))} old`)
        .join('; '),
    rank: 5,
    overflow: 'below',
    optional: true,
  },
]

export const volumeLs = defineCommand<{ json?: boolean }>({
  summary: 'list the volumes of services on all hosts, with their size and copies',
  description: 'docs/guides/moving-data.md explains the states.',
  arguments: [],
  options: [jsonOption()],
  examples: [['serfnode volume ls', 'what is where, and how old the standby copies are']],
  runsIn: 'anywhere',
  run: async ({ json }, context) => {
    const volumes = await listClusterVolumes(await openVolumeCluster(context), { withSizes: true })
    if (json) context.out.line(JSON.stringify(volumes, null, 2))
    else if (volumes.length === 0) context.err.line('no service has used a volume')
    else context.out.write(renderTable(COLUMNS, volumes, context.out))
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
    const cluster = await openVolumeCluster(context)
    const volume = await requireVolume(cluster, name, on)
    const { moves = [], standbys = [], handovers = [] } = cluster.placement.custody ?? {}
    const copy = parseCopyName(volume.name)
    const isAwaited = handovers.some(
      ({ installed, volumes }) => !installed && volumes.includes(copy?.volume ?? ''),
    )
    if (!copy) {
      throw volume.service
        ? new CommandError('conflict', `${name} is the volume of a service, and no copy`, {
            hint: 'to delete all data of its project: serfnode down -v',
          })
        : new CommandError('conflict', `${name} is no copy`, {
            hint: `to delete it, on ${volume.host}: docker volume rm ${name}`,
          })
    }
    if (isAwaited || [...moves.filter(isUnderWay), ...standbys].some(({ id }) => id === copy.id))
      throw new CommandError('conflict', `${name} is still needed for a move or a standby copy`, {
        hint: 'see: serfnode ps',
      })
    const access = await openHostAccess(cluster, volume.host_id)
    const promotion = handovers.find(({ id, taken }) => id === copy.id && taken)
    const loss = promotion ? `, with all that was written after ${promotion.taken}` : ''
    if (!yes)
      await requireConsent(
        `${name} will be deleted from ${volume.host}${loss}`,
        `serfnode ${context.argv.join(' ')}`,
        context,
      )
    await removeAnchors(access.docker, (anchor) => anchor.volume === volume.name)
    await access.docker.removeVolume(volume.name)
    context.err.line(printable(`deleted volume ${name} from ${volume.host}`))
    return 0
  },
})

export const volumeAccept = defineCommand<{ name: string; yes?: boolean }>({
  summary: 'start on a volume although the host of its copy does not answer',
  description:
    'After a boot, a service with a standby copy or an unfinished move waits for the other host, which may have taken over. This ends that wait once. See docs/guides/standby.md.',
  arguments: [argument('<name>', 'the volume, as serfnode ps names it')],
  options: [option('-y, --yes', 'do not ask for confirmation')],
  examples: [
    ['serfnode volume accept shop_data', 'the other host is off, and nobody has promoted its copy'],
  ],
  runsIn: 'anywhere',
  run: async ({ name, yes }, context) => {
    const cluster = await openVolumeCluster(context)
    const { moves = [], standbys = [] } = cluster.placement.custody ?? {}
    const transfer = [...moves.filter(isUnderWay), ...standbys].find(
      ({ to, volumes }) => to && volumes.includes(name),
    )
    if (!transfer)
      throw new CommandError('conflict', `no volume ${name} has a standby copy or is being moved`, {
        hint: 'see what the replicas wait for with: serfnode ps',
      })
    const [from, to] = [transfer.from, transfer.to].map((id) => nameOfHost(cluster.placement, id))
    const access = await openHostAccess(cluster, transfer.from)
    const consequence = `${transfer.services.join(', ')} will start on ${from}; if ${to} has taken over, both serve until they meet, and then what was written on ${from} is set aside`
    if (!yes) await requireConsent(consequence, `serfnode volume accept ${name}`, context)
    await access.request('accept', { volume: name })
    context.err.line(printable(`accepted ${name} on ${from}`))
    return 0
  },
})

export const volumeForget = defineCommand<{ name: string; yes?: boolean }>({
  summary: 'accept an empty volume in place of one that is gone',
  description:
    'A replica whose volume was removed waits, and serfnode ps names the volume. After this command it starts with an empty one. To keep the data instead, restore the volume on its host and run serfnode up. See docs/guides/data.md.',
  arguments: [argument('<name>', 'the volume, as serfnode ps names it')],
  options: [option('-y, --yes', 'do not ask for confirmation')],
  examples: [['serfnode volume forget shop_data', 'there is no backup to restore']],
  runsIn: 'anywhere',
  run: async ({ name, yes }, context) => {
    const host = await requireHost(context)
    const placement = await awaitCluster(host)
    const isSelected = (volume: VolumeView): boolean =>
      volume.state === 'lost' && hasName(volume, name)
    const { volumes = [] } = placement
    const lost = volumes.filter(isSelected)
    if (lost.length === 0) {
      const names = volumes.flatMap((volume) => (volume.state === 'lost' ? volume.name : []))
      throw new CommandError('conflict', `no volume called ${name} is missing`, {
        hint:
          names.length > 0
            ? `missing volumes: ${[...new Set(names)].join(', ')}`
            : 'see what the replicas wait for with: serfnode ps',
      })
    }
    const consequence = describeConsequence(name, lost, placement)
    if (!yes) await requireConsent(consequence, `serfnode volume forget ${name}`, context)
    await forgetVolumes(host, isSelected)
    context.err.line(printable(`forgot volume ${name}`))
    return 0
  },
})

const hasName = ({ name, number }: VolumeView, text: string): boolean =>
  name === text ||
  (number !== undefined && text.length >= MIN_PREFIX_LENGTH && name.startsWith(text))

const describeConsequence = (
  name: string,
  lost: readonly VolumeView[],
  { hosts }: PlacementView,
): string => {
  const names = hosts.flatMap(({ id, name }) => (lost.some(({ host }) => host === id) ? name : []))
  const services = new Set(lost.map(({ project, service }) => toServiceKey(project, service)))
  return `${[...services].join(', ')} will start with an empty volume in place of ${name}, which was on ${names.join(', ')}`
}
