import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { requireHost } from '../../../connect/nodes/find-host.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { toServiceKey } from '../../../lib/replica-key.ts'
import { currentProjectName, matchReplicas } from '../../../operations/containers/replicas.ts'
import type { ProjectOptions } from '../../../operations/project/find-project.ts'
import { INGRESS_PROJECT } from '../../../spec/ingress/system-project.ts'
import { argument, defineCommand, jsonOption, option } from '../../command.ts'
import { projectOptions } from '../../options/project.ts'
import { renderDeploys, renderReleases } from '../../output/release-table.ts'

type HistoryCommandOptions = ProjectOptions & {
  service?: string
  deploys?: boolean
  json?: boolean
}

export const history = defineCommand<HistoryCommandOptions>({
  summary: 'list the last ten releases of each service, and the last deploys',
  description:
    'Shows when each release was made and from where, its image and git commit, the names of the settings that it changed, and how it went. Without a service, it lists the project in this folder, or all projects if the folder has none. On a terminal it then also lists the deploys: each serfnode up that changed something. See docs/deploy/updates.md.',
  arguments: [argument('[service]', 'SERVICE, PROJECT/SERVICE or PROJECT')],
  options: [...projectOptions(), option('--deploys', 'list only the deploys'), jsonOption()],
  examples: [['serfnode history web', 'the newest release comes first']],
  runsIn: 'anywhere',
  run: async ({ service, deploys: onlyDeploys, json, ...options }, context) => {
    const { out, err } = context
    const host = await requireHost(context)
    const project = await currentProjectName(options, context)
    const scope = service === undefined ? project : options.projectName
    const history = await host.get('/v1/releases', {})
    const all = history.releases.filter((each) => each.project === (scope ?? each.project))
    const releases =
      service === undefined
        ? all.filter((each) => scope || each.project !== INGRESS_PROJECT)
        : matchReplicas(
            all.map((release) => ({ project: release.project, service: release.service, release })),
            service,
            project,
          ).map(({ release }) => release)
    if (service !== undefined && releases.length === 0) {
      const known = [...new Set(all.map((each) => toServiceKey(each.project, each.service)))]
      throw new CommandError('not-found', `no service ${service} has a release`, {
        hint:
          known.length > 0
            ? `known services: ${known.join(', ')}`
            : [{ text: 'make one', command: 'serfnode up' }],
      })
    }
    const deploys = (history.deploys ?? []).filter((deploy) =>
      releases.some((release) => release.project === deploy.project),
    )
    // A script expects one table.
    const showsDeploys = deploys.length > 0 && (onlyDeploys || (out.isTty && service === undefined))
    const tables = [
      ...(releases.length > 0 && !onlyDeploys
        ? [renderReleases(releases, out, Date.now(), commandPrefix(context))]
        : []),
      ...(showsDeploys ? [renderDeploys(deploys, all, out, Date.now())] : []),
    ]
    const kind = onlyDeploys ? 'recorded deploys' : 'releases'
    if (json) out.print(JSON.stringify(onlyDeploys ? deploys : releases, null, 2))
    else if (tables.length > 0) out.write(tables.join('\n'))
    else
      err.line(
        `${scope ?? 'this cluster'} has no ${kind}; to make one: ${commandPrefix(context)} up`,
      )
    return 0
  },
})
