import { requireHost } from '../../../connect/nodes/find-host.ts'
import { createServiceResolver } from '../../../operations/containers/replicas.ts'
import { reportRisks } from '../../../operations/hosts/report-risks.ts'
import { describeServiceState } from '../../../operations/progress/service-state.ts'
import type { ProjectOptions } from '../../../operations/project/find-project.ts'
import { scaleProject } from '../../../operations/project/scale-project.ts'
import { parseScale } from '../../../operations/up/request.ts'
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
      const scaled = await scaleProject(host, project, replicas, context)
      for (const view of scaled) context.out.line(`${view.name}  ${describeServiceState(view)}`)
    }
    await reportRisks(host, context)
    return 0
  },
})
