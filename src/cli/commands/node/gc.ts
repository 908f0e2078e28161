import type { Docker } from '../../../drivers/docker/client.ts'
import { describeError } from '../../../lib/errors.ts'
import type { Logger } from '../../../lib/log.ts'
import { removeChildrenAfterNode } from '../../../runtime/children/auto-remove.ts'
import { findOrphans, type Orphan, removeOrphans } from '../../../runtime/children/orphans.ts'
import { type CommandContext, defineCommand, jsonOption, option } from '../../command.ts'
import {
  describeLeftover,
  findLeftovers,
  type LeftOver,
  removeLeftover,
} from '../../gc/leftover-volumes.ts'
import { findOrphanedHelpers, removeOrphanedHelper } from '../../gc/orphaned-helpers.ts'
import { findLeftoverSharedVolumes } from '../../gc/shared-volumes.ts'
import { confirm } from '../../input/confirm.ts'

type Options = {
  cluster?: string
  volumes?: boolean
  dryRun?: boolean
  json?: boolean
  after?: string
}

/** What `gc --json` prints of one container. */
type Collected = {
  container: string
  /** The node and child that it belonged to; a helper container has neither. */
  node?: string
  child?: string
  state: string
  removed: boolean
  error?: string
}

/** What `gc --volumes --json` prints of one volume besides. */
type CollectedVolume = Pick<LeftOver, 'volume' | 'node' | 'child' | 'target'> & {
  removed: boolean
  error?: string
}

const silent: Logger = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} }

const collected = ({ name, node, child, state }: Orphan): Omit<Collected, 'removed'> => ({
  container: name,
  node,
  child,
  state,
})

const collectContainers = async (
  docker: Docker,
  isWanted: (one: { cluster: string }) => boolean,
  dryRun: boolean,
): Promise<Collected[]> => {
  // Somebody else is about to remove the others.
  const orphans = (await findOrphans(docker)).filter((one) => isWanted(one) && !one.isGoing)
  const helpers = (await findOrphanedHelpers(docker, Date.now() / 1000)).filter(isWanted)
  const failures = dryRun ? [] : await removeOrphans(docker, orphans, silent)
  const errorOf = new Map(failures.map(({ orphan, error }) => [orphan.id, describeError(error)]))
  return [
    ...orphans.map((orphan) => {
      const error = errorOf.get(orphan.id)
      const removed = !dryRun && error === undefined
      return { ...collected(orphan), removed, ...(error !== undefined && { error }) }
    }),
    ...(await Promise.all(helpers.map((helper) => removeOrphanedHelper(docker, helper, dryRun)))),
  ]
}

const showContainer = (
  { container, node, error }: Collected,
  dryRun: boolean,
  at: CommandContext,
) => {
  const whose = node
    ? ` (child of ${node}, which is gone)`
    : ' (a helper container that was left behind)'
  const deed = dryRun ? 'would remove' : error === undefined ? 'removed' : 'cannot remove'
  const line = `${deed} ${container}${whose}${error === undefined ? '' : `: ${error}`}`
  if (error === undefined) at.out.line(line)
  else at.err.line(line)
}

/** Those that may go; the others are shown as well, and why they stay. */
const showVolumes = (left: readonly LeftOver[], { out }: CommandContext): LeftOver[] => {
  for (const one of left) {
    const why = one.isAwaited ? '; kept, since its node may want it again' : ''
    out.line(`left: ${describeLeftover(one)}${why}`)
  }
  return left.filter(({ isAwaited }) => !isAwaited)
}

const mayRemove = async (going: readonly LeftOver[], context: CommandContext): Promise<boolean> => {
  const what = going.length === 1 ? 'this volume' : `these ${going.length} volumes`
  const answer = await confirm(`remove ${what} with all data?`, context)
  if (answer === undefined) context.err.line('to remove them with all data: serfnode gc --volumes')
  return answer ?? false
}

const removeVolumes = (docker: Docker, going: readonly LeftOver[]): Promise<CollectedVolume[]> =>
  Promise.all(
    going.map(async (one) => {
      const error = await removeLeftover(docker, one)
      return { ...asKept(one), removed: error === undefined, ...(error !== undefined && { error }) }
    }),
  )

export const gc = defineCommand<Options>({
  summary: 'remove containers and volumes left behind by removed nodes',
  description:
    'Children are left behind if a node is removed with docker rm -f, or if a task of Docker Swarm is killed. Their volumes stay for the next node of the same name. Volumes are removed only if you say yes, or with --volumes; named volumes are always kept.',
  arguments: [],
  options: [
    option('--cluster <name>', 'only what belongs to this cluster'),
    option('--volumes', 'also remove the volumes that are left, with all data, without asking'),
    option('--dry-run', 'only show what would be removed'),
    jsonOption(),
    // The work of the helper that a node with `--rm` starts at its end.
    option('--after <life>', 'only the children of this node, once it is gone').hideHelp(),
  ],
  examples: [
    ['serfnode gc --dry-run', 'show what would be removed'],
    ['serfnode gc', 'stop and remove these children, and ask about the volumes that are left'],
  ],
  place: 'anywhere',
  run: async ({ cluster, volumes = false, dryRun = false, json, after }, context) => {
    const docker = await context.docker()
    if (after !== undefined) {
      await removeChildrenAfterNode(docker, after, silent, context.signal)
      return 0
    }
    const isWanted = (one: { cluster: string }): boolean =>
      cluster === undefined || one.cluster === cluster
    const all = await collectContainers(docker, isWanted, dryRun)
    if (!json) for (const one of all) showContainer(one, dryRun, context)

    const left = (await findLeftovers(docker)).filter(isWanted)
    // These volumes do not show which cluster they were of.
    if (cluster === undefined) left.push(...(await findLeftoverSharedVolumes(docker)))
    const going = json ? left.filter(({ isAwaited }) => !isAwaited) : showVolumes(left, context)
    const areGoing =
      !dryRun && going.length > 0 && (volumes || (!json && (await mayRemove(going, context))))
    const gone = areGoing ? await removeVolumes(docker, going) : []
    if (json) {
      const shown = dryRun ? going.map(asKept) : gone
      context.out.line(JSON.stringify([...all, ...(volumes ? shown : [])], null, 2))
    } else {
      for (const { volume, error } of gone) {
        if (error === undefined) context.out.line(`removed volume ${volume}`)
        else context.err.line(`cannot remove volume ${volume}: ${error}`)
      }
      if (all.length + left.length === 0) context.err.line('nothing to remove')
    }
    return [...all, ...gone].some(({ error }) => error !== undefined) ? 1 : 0
  },
})

const asKept = ({ volume, node, child, target }: LeftOver): CollectedVolume => ({
  volume,
  node,
  ...(child !== undefined && { child }),
  target,
  removed: false,
})
