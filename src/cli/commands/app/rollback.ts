import { argument, defineCommand } from '../../command.ts'
import { requireHost } from '../../hosts/host-node.ts'
import { printable } from '../../output/printable.ts'
import { createProgress } from '../../output/progress.ts'
import { describeServiceState, followProject } from '../../services/follow-project.ts'
import { findServiceFailure } from '../../services/outcome.ts'
import { type ProjectOptions, projectOptions } from '../../services/project-options.ts'
import { createServiceResolver } from '../../services/replicas.ts'

type RollbackCommandOptions = ProjectOptions & { service: string }

export const rollback = defineCommand<RollbackCommandOptions>({
  summary: 'roll a service back to its previous stable version',
  description:
    'Data is not rolled back. A second rollback undoes the first. The Compose file stays as it is, so the next serfnode up updates the service again.',
  arguments: [argument('<service>', 'SERVICE or PROJECT/SERVICE')],
  options: projectOptions(),
  examples: [['serfnode rollback web', 'image and settings as before the last update']],
  runsIn: 'anywhere',
  run: async ({ service, ...options }, context) => {
    const host = await requireHost(context)
    const resolveService = await createServiceResolver(host, options, context)
    for (const { project, name, previous } of resolveService(service)) {
      if (previous)
        context.err.line(
          printable(
            `rolling back ${name} to ${previous.image}, version ${previous.version.slice(0, 6)}`,
          ),
        )
      const states = host.follow(`/v1/projects/${project}/rollback`, {
        service: name,
        version: previous?.version,
      })
      const services = await followProject(states, createProgress(context.err), context)
      const results = services.filter((view) => view.name === name)
      const failure = findServiceFailure(results, new Map([[name, previous?.version ?? '']]))
      if (failure) throw failure
      for (const view of results) context.out.line(`${view.name}  ${describeServiceState(view)}`)
    }
    return 0
  },
})
