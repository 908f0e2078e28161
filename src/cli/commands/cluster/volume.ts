// `serfnode volume ...`: the volumes of Compose services, on all hosts.

import type { PlacementView } from '../../../scheduler/placement-view.ts'
import type { VolumeView } from '../../../scheduler/volumes/lost-volumes.ts'
import { CliError } from '../../cli-error.ts'
import { argument, defineCommand, option } from '../../command.ts'
import { awaitCluster } from '../../hosts/await-cluster.ts'
import { requireHost } from '../../hosts/host-node.ts'
import { confirm } from '../../input/confirm.ts'
import { printable } from '../../output/printable.ts'
import { forgetVolumes } from '../../services/forget-volumes.ts'

/** The length to which `ps` abbreviates the name of an anonymous volume. */
const MIN_PREFIX_LENGTH = 12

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
      throw new CliError('conflict', `no volume called ${name} is missing`, {
        hint:
          names.length > 0
            ? `missing volumes: ${[...new Set(names)].join(', ')}`
            : 'see what the replicas wait for with: serfnode ps',
      })
    }
    const consequence = describeConsequence(name, lost, placement)
    if (!yes && !(await confirm(printable(`${consequence}. Continue?`), context))) {
      throw new CliError('usage', consequence, {
        hint: `to confirm: serfnode volume forget ${name} --yes`,
      })
    }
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
  const services = new Set(lost.map(({ project, service }) => `${project}/${service}`))
  return `${[...services].join(', ')} will start with an empty volume in place of ${name}, which was on ${names.join(', ')}`
}
