import { type DownFlags, downProject } from '../../../operations/down/down-project.ts'
import { resolveDownProject, toDownTarget } from '../../../operations/down/down-target.ts'
import type { ProjectOptions } from '../../../operations/project/find-project.ts'
import { argument, defineCommand } from '../../command.ts'
import { downOptions } from '../../options/down.ts'
import { projectOptions } from '../../options/project.ts'

export const down = defineCommand<ProjectOptions & DownFlags>({
  summary: 'stop and remove the services of a Compose file',
  description:
    'Removes the containers of the project in this folder from all hosts, dependents before their dependencies, and also those of services that the file lacks. Its volumes stay, unless --volumes is given. After the last project of a lone host, the node of that host is removed too. The node stays if the cluster has a name, or if it still holds something: shared values, certificates, or settings from `host set`.',
  arguments: [argument('[services...]', 'only these services')],
  options: [...projectOptions(), ...downOptions()],
  examples: [
    ['serfnode down', 'the data stays for the next serfnode up'],
    ['serfnode down -v', 'delete the data too'],
    ['serfnode down -p shop', 'the project shop, from any folder'],
  ],
  runsIn: 'anywhere',
  run: async (options, context) => {
    const resolved = await resolveDownProject(options, context)
    await downProject(await toDownTarget(resolved, options, 'all', context), options, context)
    return 0
  },
})
