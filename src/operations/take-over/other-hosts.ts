// Docker Compose may run the project on another host than the one that takes the command.

import { describeLogin, requireCluster } from '../../connect/clusters/cluster-store.ts'
import { readEachEngine, toHostEngines } from '../../connect/engine/cluster-engines.ts'
import { CommandError } from '../../lib/command-error.ts'
import { printable } from '../../lib/terminal/printable.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { COMPOSE_PROJECT_LABEL } from '../../runtime/networks/desired-networks.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import type { OperationContext } from '../context.ts'
import type { ClusterConnection } from '../images/cluster-images.ts'
import { isJournal } from './compose-containers.ts'
import { hasComposeProject } from './check-take-over.ts'

type Search = {
  project: LoadedProject
  /** This `up` takes over the containers of its own host. */
  isHere: boolean
  options: { takeOver?: boolean | undefined }
}

/** Refuses an `up` that would start the project empty. Without `connection`, this engine is all there is. */
export const checkOtherHosts = async (
  { project, isHere, options: { takeOver } }: Search,
  connection: Promise<ClusterConnection> | undefined,
  context: OperationContext,
  listEngines = toHostEngines,
): Promise<void> => {
  const { name } = project
  if (!connection) return takeOver && !isHere ? refuseNothingFound(name, []) : undefined
  const { host, cluster } = await connection
  const isTakeOver = takeOver || isHere
  if (!isTakeOver && cluster.replicas.some((replica) => replica.project === name)) return
  const deployed = (await host.services()).flatMap((it) => (it.project === name ? it.name : []))
  const labels = [`${COMPOSE_PROJECT_LABEL}=${name}`]
  const answers = await readEachEngine(
    listEngines(host, cluster).slice(1),
    async ({ docker, hostId }) => {
      const all = await docker.listContainers({ all: true, labels })
      const has = all.some((it) => isJournal(it)) || hasComposeProject(project, all, deployed)
      return [[hostId, has] as const]
    },
    context,
  )
  const hasProject = new Map([...answers, [cluster.self, isHere]])
  const holders = cluster.hosts.filter(({ id }) => hasProject.get(id))
  const unasked = cluster.hosts.filter(({ id }) => !hasProject.has(id)).map((it) => it.name)
  if (takeOver && holders.length + deployed.length === 0) refuseNothingFound(name, unasked)
  const others = holders.filter(({ id }) => id !== cluster.self).map((it) => it.name)
  if (unasked.length > 0 && deployed.length === 0) {
    const message = `${unasked.join(' and ')} could not be asked whether Docker Compose has ${name} and its data`
    warn(context.err, printable(message))
  }
  if (others.length === 0) return
  // In a remembered cluster the host of the command is an arbitrary one, and so would the data be.
  const remembered = context.engine.cluster
  if (isHere && !remembered) {
    const message = `Docker Compose also has ${name} on ${others.join(' and ')}, which is left as it is, with its own data`
    return warn(context.err, printable(message))
  }
  const logins = remembered ? (await requireCluster(remembered.name, context.env)).hosts : []
  const where = holders.map((it) => it.name).join(' and ')
  throw new CommandError('conflict', `project ${name} is run by Docker Compose on ${where}`, {
    hint: [
      'to move it to Serfnode with all its volumes, run up --take-over without -c, through the host with its data:',
      ...holders.map(
        (it) => `  ${it.name}: ${describeLogin(logins.find(({ id }) => id === it.id))}`,
      ),
    ].join('\n'),
  })
}

const refuseNothingFound = (project: string, unasked: readonly string[]): never => {
  const gap = unasked.length > 0 ? `, but ${unasked.join(' and ')} could not be asked` : ''
  const message = `nothing to take over: Docker Compose has no container of ${project}${gap}`
  throw new CommandError('not-found', message, {
    hint: [
      'check the server, and the name of the project (-p): docker compose ls --all',
      'to deploy it as a new project, leave out --take-over',
    ].join('\n'),
  })
}
