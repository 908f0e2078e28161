import { CliError } from '../../cli-error.ts'
import { argument, defineCommand } from '../../command.ts'
import { requireHost } from '../../hosts/host-node.ts'
import { createProgress } from '../../output/progress.ts'
import { describeServiceState, followProject } from '../../services/follow-project.ts'
import { findServiceFailure } from '../../services/outcome.ts'
import { type ProjectOptions, projectOptions } from '../../services/project-options.ts'
import { createServiceResolver } from '../../services/replicas.ts'

type Options = ProjectOptions & { services: string[] }

const read = (text: string): [service: string, count: number] => {
  const [, service, count] = /^([^=]+)=(\d{1,4})$/.exec(text) ?? []
  if (service !== undefined) return [service, Number(count)]
  throw new CliError('usage', `${text}: expected SERVICE=NUMBER, such as web=3`)
}

export const scale = defineCommand<Options>({
  summary: 'change how many replicas services have',
  description:
    'The new number applies until the number in the Compose file changes. Connections to a service are spread over all its replicas.',
  arguments: [argument('<services...>', 'SERVICE=NUMBER')],
  options: projectOptions(),
  examples: [['serfnode scale web=3', 'three containers for web']],
  place: 'anywhere',
  run: async ({ services, ...options }, context) => {
    const wanted = services.map(read)
    const host = await requireHost(context)
    const called = await createServiceResolver(host, options, context)
    const projects = new Map<string, Record<string, number>>()
    for (const [name, count] of wanted) {
      for (const { project, service } of called(name)) {
        projects.set(project, { ...projects.get(project), [service]: count })
      }
    }
    for (const [project, replicas] of projects) {
      const states = host.follow(`/v1/projects/${project}/scale`, { replicas })
      const found = await followProject(states, createProgress(context.err), context)
      const own = found.filter(({ name }) => Object.hasOwn(replicas, name))
      const failure = findServiceFailure(
        own,
        new Map(own.map(({ name, version }) => [name, version])),
      )
      if (failure) throw failure
      for (const each of own) context.out.line(`${each.name}  ${describeServiceState(each)}`)
    }
    return 0
  },
})
