// Docker Compose may run the project on another host than the one that takes the command.

import type { HostClient } from '../../connect/api/host-client.ts'
import { describeLogin, type RememberedHost } from '../../connect/clusters/cluster-store.ts'
import { readEachEngine, toHostEngines } from '../../connect/engine/cluster-engines.ts'
import { CommandError } from '../../lib/command-error.ts'
import { COMPOSE_PROJECT_LABEL } from '../../runtime/networks/desired-networks.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import type { HostView, PlacementView } from '../../views/placement-view.ts'
import type { OperationContext } from '../context.ts'
import { refusal, type UpVerdict, warning } from '../up/guards/verdict.ts'
import { type ComposeState, hasComposeProject } from './check-take-over.ts'
import { isJournal } from './compose-containers.ts'

export type OtherHosts = {
  /** The hosts on which Docker Compose has the project, this one included. */
  holders: readonly HostView[]
  /** The names of the hosts that did not answer. */
  unasked: readonly string[]
  /** Serfnode has a service of the project. */
  isDeployed: boolean
}

type Search = {
  project: LoadedProject
  cluster: PlacementView
  /** Set if this `up` takes over the containers of its own host. */
  compose: ComposeState | undefined
  options: { takeOver?: boolean | undefined }
}

/** Undefined for an ordinary `up` of a project that runs already. */
export const observeOtherHosts = async (
  { project, cluster, compose, options }: Search,
  client: HostClient,
  context: OperationContext,
  listEngines = toHostEngines,
): Promise<OtherHosts | undefined> => {
  const { name } = project
  const isTakeOver = options.takeOver || compose
  if (!isTakeOver && cluster.replicas.some((replica) => replica.project === name)) return undefined
  const deployed = (await client.services()).flatMap((it) => (it.project === name ? it.name : []))
  const labels = [`${COMPOSE_PROJECT_LABEL}=${name}`]
  const answers = await readEachEngine(
    listEngines(client, cluster).slice(1),
    async ({ docker, hostId }) => {
      const all = await docker.listContainers({ all: true, labels })
      const has = all.some((it) => isJournal(it)) || hasComposeProject(project, all, deployed)
      return [[hostId, has] as const]
    },
    context,
  )
  const hasProject = new Map([...answers, [cluster.self, compose !== undefined]])
  return {
    holders: cluster.hosts.filter(({ id }) => hasProject.get(id)),
    unasked: cluster.hosts.filter(({ id }) => !hasProject.has(id)).map((it) => it.name),
    isDeployed: deployed.length > 0,
  }
}

/** Refuses an `up` that would start the project empty. `logins` are those of a remembered cluster. */
export const checkComposeOnOtherHosts = ({
  project: { name },
  cluster,
  compose,
  options,
  otherHosts,
  logins,
}: Search & {
  otherHosts: OtherHosts | undefined
  logins: readonly RememberedHost[] | undefined
}): UpVerdict[] => {
  if (!otherHosts) return []
  const { holders, unasked, isDeployed } = otherHosts
  if (options.takeOver && !compose && holders.length === 0 && !isDeployed)
    return [refusal(nothingFoundError(name, unasked))]
  const gap = `${unasked.join(' and ')} could not be asked whether Docker Compose has ${name} and its data`
  const warnings = unasked.length > 0 && !isDeployed ? [warning(gap)] : []
  const others = holders.filter(({ id }) => id !== cluster.self).map((it) => it.name)
  if (others.length === 0) return warnings
  // In a remembered cluster the host of the command is an arbitrary one, and so would the data be.
  if (compose && !logins) {
    const text = `Docker Compose also has ${name} on ${others.join(' and ')}, which is left as it is, with its own data`
    return [...warnings, warning(text)]
  }
  const where = holders.map((it) => it.name).join(' and ')
  const error = new CommandError(
    'conflict',
    `project ${name} is run by Docker Compose on ${where}`,
    {
      hint: [
        'to move it to Serfnode with all its volumes, run up --take-over without -c, through the host with its data:',
        ...holders.map(
          (it) => `  ${it.name}: ${describeLogin(logins?.find(({ id }) => id === it.id))}`,
        ),
      ].join('\n'),
    },
  )
  return [...warnings, refusal(error)]
}

const nothingFoundError = (project: string, unasked: readonly string[]): CommandError => {
  const gap = unasked.length > 0 ? `, but ${unasked.join(' and ')} could not be asked` : ''
  const message = `nothing to take over: Docker Compose has no container of ${project}${gap}`
  return new CommandError('not-found', message, {
    hint: [
      'check the server, and the name of the project (-p): docker compose ls --all',
      'to deploy it as a new project, leave out --take-over',
    ].join('\n'),
  })
}
