import { CliError } from '../../cli-error.ts'
import { defineCommand, option } from '../../command.ts'
import { connectOtherEngines, isHostReachable } from '../../hosts/engines.ts'
import { createHostClient } from '../../hosts/host-client.ts'
import { findHostNode, HOST_NODE, STARTED_BY_UP_LABEL } from '../../hosts/host-node.ts'
import { isHostIdle, removeHost, removeReplicas } from '../../hosts/remove-host.ts'
import { printable } from '../../output/printable.ts'
import { createProgress } from '../../output/progress.ts'
import { followProject } from '../../services/follow-project.ts'
import {
  type ProjectOptions,
  projectOptions,
  requireProject,
} from '../../services/project-options.ts'
import { readVolumeScope, removeProjectVolumes } from '../../services/project-volumes.ts'

type DownCommandOptions = ProjectOptions & { volumes?: boolean }

export const down = defineCommand<DownCommandOptions>({
  summary: 'stop and remove the services of a Compose file',
  description:
    'Removes the containers of the project in this folder from all hosts, dependents before their dependencies. Its volumes stay, unless --volumes is given. When no project and no other host is left, the node that managed the services is removed too.',
  arguments: [],
  options: [
    ...projectOptions(),
    option(
      '-v, --volumes',
      'also delete the volumes that the file names, except external ones, and anonymous volumes',
    ),
  ],
  examples: [
    ['serfnode down', 'the data stays for the next serfnode up'],
    ['serfnode down -v', 'delete the data too'],
    ['serfnode down -p shop', 'the project shop, from any folder'],
  ],
  runsIn: 'anywhere',
  run: async ({ volumes, ...options }, context) => {
    const { err, signal } = context
    const scope = volumes ? await readVolumeScope(options, context) : undefined
    // With a project name the Compose file is not needed; it may have been deleted.
    const name =
      options.projectName ?? scope?.project ?? (await requireProject(options, context, 'down')).name
    const docker = await context.docker()
    const node = await findHostNode(docker)
    // A stopped node would bring the services back at its next start.
    if (node && !node.State.Running) await docker.startContainer(node.Id)
    const host = node && createHostClient(docker, node.Id, signal)
    if (host) {
      const [remaining] = await followProject(
        host.follow(`/v1/projects/${encodeURIComponent(name)}/down`),
        createProgress(err),
        context,
      )
      if (remaining)
        throw new CliError(
          'failed',
          `${remaining.name} has not stopped: ${remaining.trouble?.reason ?? 'it was started again'}`,
        )
      const { hosts } = await host.hosts()
      for (const { name } of hosts.filter((other) => !isHostReachable(other))) {
        const hint = volumes ? '; run this command again then to delete its volumes' : ''
        err.line(
          printable(`${name} is unreachable and will remove its containers when it is back${hint}`),
        )
      }
    }
    // Remove containers that no node knows about any more.
    await removeReplicas(docker, name)
    if (scope) {
      for (const engine of [docker, ...(await connectOtherEngines(host))])
        await removeProjectVolumes(engine, scope, context)
    }
    if (host && node.Config.Labels[STARTED_BY_UP_LABEL] && (await isHostIdle(host))) {
      await removeHost(docker, node, context)
      err.line(`removed ${HOST_NODE} and its own volumes, since nothing else uses this host`)
    }
    return 0
  },
})
