import { requireHost } from '../../../connect/nodes/find-host.ts'
import { createProgress } from '../../../lib/terminal/progress.ts'
import { warn } from '../../../lib/terminal/screen.ts'
import { createServiceResolver } from '../../../operations/containers/replicas.ts'
import type { ProjectOptions } from '../../../operations/project/find-project.ts'
import { describeServiceState, followProject } from '../../../operations/project/follow-project.ts'
import { findServiceFailure, warnOfDependencies } from '../../../operations/project/outcome.ts'
import { parseScale } from '../../../operations/up/options.ts'
import { argument, defineCommand } from '../../command.ts'
import { projectOptions } from '../../options/project.ts'

type ScaleCommandOptions = ProjectOptions & { services: string[] }

export const scale = defineCommand<ScaleCommandOptions>({
  summary: 'set the number of replicas of services',
  description:
    'The new number applies until the number in the Compose file changes. Connections to a service are spread over all its replicas.',
  arguments: [argument('<services...>', 'SERVICE=NUMBER')],
  options: projectOptions(),
  examples: [['serfnode scale web=3', 'three containers for web']],
  runsIn: 'anywhere',
  run: async ({ services, ...options }, context) => {
    const counts = services.map(parseScale)
    const host = await requireHost(context)
    const resolveService = await createServiceResolver(host, options, context)
    const projects = new Map<string, Record<string, number>>()
    for (const [name, count] of counts) {
      for (const { project, service } of resolveService(name)) {
        projects.set(project, { ...projects.get(project), [service]: count })
      }
    }
    for (const [project, replicas] of projects) {
      const states = host.follow(`/v1/projects/${project}/scale`, { replicas })
      const views = await followProject(states, createProgress(context.err), context)
      const scaled = views.filter(({ name }) => Object.hasOwn(replicas, name))
      const failure = findServiceFailure(
        scaled,
        new Map(scaled.map(({ name, version }) => [name, version])),
      )
      if (failure) throw failure
      warnOfDependencies(
        scaled.filter(({ wanted }) => wanted > 0),
        context.err,
      )
      for (const { name, run, wanted } of scaled) {
        if (run && wanted !== replicas[name])
          warn(context.err, `${name} is a job: its new replicas run at the next serfnode up`)
      }
      for (const view of scaled) context.out.line(`${view.name}  ${describeServiceState(view)}`)
    }
    return 0
  },
})
