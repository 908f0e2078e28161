import { argument, defineCommand } from '../../command.ts'
import { requireHost } from '../../hosts/host-node.ts'
import { printable } from '../../output/printable.ts'
import { createProgress } from '../../output/progress.ts'
import { describeServiceState, followProject } from '../../services/follow-project.ts'
import { findServiceFailure } from '../../services/outcome.ts'
import { type ProjectOptions, projectOptions } from '../../services/project-options.ts'
import { createServiceResolver } from '../../services/replicas.ts'

type Options = ProjectOptions & { service: string }

export const rollback = defineCommand<Options>({
  summary: 'take a service back to the version that ran well before',
  description:
    'Data is not rolled back. A second rollback undoes the first. The Compose file stays as it is, so the next serfnode up updates the service again.',
  arguments: [argument('<service>', 'SERVICE or PROJECT/SERVICE')],
  options: projectOptions(),
  examples: [['serfnode rollback web', 'image and settings as before the last update']],
  place: 'anywhere',
  run: async ({ service, ...options }, context) => {
    const host = await requireHost(context)
    const called = await createServiceResolver(host, options, context)
    for (const { project, name, previous } of called(service)) {
      if (previous)
        context.err.line(
          printable(
            `${name} goes back to ${previous.image}, version ${previous.version.slice(0, 6)}`,
          ),
        )
      const states = host.follow(`/v1/projects/${project}/rollback`, {
        service: name,
        version: previous?.version,
      })
      const found = await followProject(states, createProgress(context.err), context)
      const own = found.filter((one) => one.name === name)
      const failure = findServiceFailure(own, new Map([[name, previous?.version ?? '']]))
      if (failure) throw failure
      for (const each of own) context.out.line(`${each.name}  ${describeServiceState(each)}`)
    }
    return 0
  },
})
