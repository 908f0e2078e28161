import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { SILENT_LOG } from '../../../lib/log.ts'
import type { CollectedContainer } from '../../../operations/gc/collect-containers.ts'
import { collectGarbage } from '../../../operations/gc/collect-garbage.ts'
import {
  type CollectableVolume,
  describeLeftover,
} from '../../../operations/gc/leftover-volumes.ts'
import { guardOneOff } from '../../../operations/one-off/lease.ts'
import { confirm } from '../../../operations/streams/confirm.ts'
import { removeChildrenAfterNode } from '../../../runtime/children/auto-remove.ts'
import { type CommandContext, defineCommand, jsonOption, option } from '../../command.ts'

type GcCommandOptions = {
  cluster?: string
  volumes?: boolean
  dryRun?: boolean
  json?: boolean
  after?: string
  oneOff?: string
}

const printContainer = (
  { container, node, error }: CollectedContainer,
  dryRun: boolean,
  context: CommandContext,
) => {
  const origin = node
    ? ` (child of ${node}, which was removed)`
    : ' (a helper container that was left behind)'
  const verb = dryRun ? 'would remove' : error === undefined ? 'removed' : 'cannot remove'
  const line = `${verb} ${container}${origin}${error === undefined ? '' : `: ${error}`}`
  if (error === undefined) context.out.print(line)
  else context.err.print(line)
}

const printLeftover = (leftover: CollectableVolume, { out }: CommandContext): void => {
  const why = leftover.isAwaited ? '; kept, since its node may need it again' : ''
  out.line(`left: ${describeLeftover(leftover)}${why}`)
}

const confirmRemoval = async (
  removable: readonly CollectableVolume[],
  context: CommandContext,
): Promise<boolean> => {
  const what = removable.length === 1 ? 'this volume' : `these ${removable.length} volumes`
  const answer = await confirm(`remove ${what} with all data?`, context)
  if (answer === undefined)
    context.err.line(`to remove them with all data: ${commandPrefix(context)} gc --volumes`)
  return answer ?? false
}

export const gc = defineCommand<GcCommandOptions>({
  summary: 'remove containers and volumes left behind by removed nodes',
  description:
    'Children are left behind if a node is removed with docker rm -f, or if a task of Docker Swarm is killed. Their volumes stay for the next node of the same name. Volumes are removed only if you say yes, or with --volumes; named volumes are always kept.',
  arguments: [],
  options: [
    option('--cluster <name>', 'only what belongs to this cluster'),
    option('--volumes', 'also remove the volumes that are left, with all data, without asking'),
    option('--dry-run', 'only show what would be removed'),
    jsonOption(),
    // Used by the helper container that a node started with `--rm` launches when it exits.
    option('--after <life>', 'only the children of this node, once it is gone').hideHelp(),
    // Used by `compose run --rm`, in the node of the container's host.
    option('--one-off <slug>', 'only this one-off container, once stdin has closed').hideHelp(),
  ],
  examples: [
    ['serfnode gc --dry-run', 'show what would be removed'],
    ['serfnode gc', 'stop and remove these children, and ask about the volumes that are left'],
  ],
  runsIn: 'anywhere',
  run: async ({ cluster, volumes = false, dryRun = false, json, after, oneOff }, context) => {
    const docker = await context.docker()
    if (after !== undefined) {
      await removeChildrenAfterNode(docker, after, SILENT_LOG, context.signal)
      return 0
    }
    if (oneOff !== undefined) {
      await guardOneOff(docker, oneOff, context)
      return 0
    }
    const mayRemove = async (removable: readonly CollectableVolume[]): Promise<boolean> =>
      volumes || (!json && confirmRemoval(removable, context))
    const garbage = await collectGarbage(docker, {
      cluster,
      dryRun,
      mayRemove,
      ...(!json && {
        onContainer: (container) => printContainer(container, dryRun, context),
        onLeftover: (leftover) => printLeftover(leftover, context),
      }),
    })
    const { containers, leftovers } = garbage
    const collected = [...containers, ...garbage.volumes]
    if (json) context.out.print(JSON.stringify(volumes ? collected : containers, null, 2))
    else {
      for (const { volume, removed, error } of garbage.volumes) {
        if (removed) context.out.line(`removed volume ${volume}`)
        if (error !== undefined) context.err.line(`cannot remove volume ${volume}: ${error}`)
      }
      if (containers.length + leftovers.length === 0) context.err.line('nothing to remove')
    }
    return collected.some(({ error }) => error !== undefined) ? 1 : 0
  },
})
