import { connectClusterEngines } from '../../../connect/engine/cluster-engines.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { createProgress } from '../../../lib/terminal/progress.ts'
import { listContainerStates } from '../../../operations/containers/container-states.ts'
import { findPrimaryNumber } from '../../../operations/containers/primary.ts'
import {
  listProjectContainers,
  noContainerError,
} from '../../../operations/containers/project-containers.ts'
import { copyFromContainer, copyToContainers } from '../../../operations/copy/copy-files.ts'
import { parseCopyArguments } from '../../../operations/copy/plan-copy.ts'
import { resolveProject } from '../../../operations/project/find-project.ts'
import { argument, option } from '../../command.ts'
import { defineComposeCommand } from '../../compose/define-command.ts'
import { exitCodeOfView } from '../../exit-code.ts'
import { indexOption } from '../../options/exec.ts'

type CpOptions = {
  source: string
  destination: string
  all?: boolean
  archive?: boolean
  followLink?: boolean
  index?: number
}

export const composeCp = defineComposeCommand<CpOptions>({
  summary: 'copy files between containers and this machine',
  description:
    'Copies from the first container of a service, or into all of them, on any host and whether they run or not. A service with a primary means only that. The rules are those of `docker cp`: a folder is copied into an existing folder, and with `FOLDER/.` only its contents are. Files from a container lose their setuid and setgid bits, and devices and named pipes are skipped.',
  arguments: [
    argument('<source>', 'SERVICE:PATH, a local path, or - for a tar archive on stdin'),
    argument('<destination>', 'a local path, - for a tar archive on stdout, or SERVICE:PATH'),
  ],
  options: [
    option('--all', 'also one-off containers'),
    option('-a, --archive', 'keep the owners, as `docker cp --archive` does'),
    option('-L, --follow-link', 'if the source is a symlink, copy what it points to'),
    indexOption(),
  ],
  examples: [
    ['serfnode compose cp db:/tmp/dump.sql .', 'fetch a file'],
    [
      'serfnode compose cp ./static/. web:/srv/www',
      'put the contents of a folder into all replicas',
    ],
  ],
  run: async ({ source, destination, all, archive, followLink, ...options }, context) => {
    const { service, direction, ...paths } = parseCopyArguments(source, destination)
    const { name } = await resolveProject(options, context, 'compose')
    const cluster = await connectClusterEngines(context)
    const index = options.index ?? findPrimaryNumber(cluster.placement, name, service)
    const selection = { project: name, services: [service], index, withOneOffs: all }
    const containers = await listProjectContainers(cluster, selection, context)
    const [first] = containers
    if (!first) throw noContainerError(service, { index })
    const request = { ...paths, archive, followLink }
    const progress = createProgress(context.err)
    progress.update(`copying ${source} to ${destination}`)
    try {
      if (direction === 'from') await copyFromContainer(first, request, context)
      else await copyToContainers(containers, request, context)
    } finally {
      progress.done()
    }
    const missed = listContainerStates(containers, cluster.placement, selection, Date.now())
      .filter(({ state }) => direction === 'to' && state === 'unknown')
      .map((replica) => replica.name)
    if (missed.length === 0) return direction === 'to' ? exitCodeOfView(cluster) : 0
    throw new CommandError('failed', `copy into ${missed.join(', ')}: the host is unreachable`, {
      hint: 'the other containers have the files; repeat the command when the host is back',
    })
  },
})
