// Up to 1.18.0. Finds out who calls the services that are still open to all.

import { toHostEngines } from '../../connect/engine/cluster-engines.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { NODES } from '../../lib/replica-key.ts'
import { deadlineSignal } from '../../lib/time.ts'
import { ROUTER_NAME } from '../../network/router/router-container.ts'
import { execInRouter } from '../../network/router/router-exec.ts'
import { INGRESS_PROJECT } from '../../spec/ingress/system-project.ts'
import type { ClusterConnection } from '../images/cluster-images.ts'
import type { CutCallers } from '../up/guards/networks.ts'

type OpenService = { name: string; callers?: readonly string[] | undefined }

/** Nothing tells which names the children of nodes use, so any node with a role counts as a caller. */
export const observeCallers = async (
  project: string,
  open: readonly OpenService[],
  connection: ClusterConnection,
): Promise<CutCallers> => {
  const [{ replicas }, { services: nodes }, flows] = await Promise.all([
    connection.host.get('/v1/replicas'),
    connection.host.get('/v1/services'),
    listFlows(connection),
  ])
  const byAddress = new Map(
    replicas.flatMap((each) => Object.values(each.addresses).map((at) => [at, each] as const)),
  )
  const listConnected = (service: string): string[] =>
    flows.flatMap(([from, to]) => {
      const [client, server] = [byAddress.get(from), byAddress.get(to)]
      if (!client || server?.project !== project || server.service !== service) return []
      const isNeighbor = Object.keys(client.addresses).some((name) => name in server.addresses)
      return isNeighbor || client.project === INGRESS_PROJECT ? [] : client.project
    })
  const hasNodes = nodes.some(({ role }) => role !== 'host')
  return new Map(
    open.flatMap(({ name, callers = [] }) => {
      const all = new Set([...callers, ...listConnected(name), ...(hasNodes ? [NODES] : [])])
      return all.size > 0 ? [[name, [...all].sort()] as const] : []
    }),
  )
}

/** The client and the server of each connection that a router carries, or has carried in the last minute. */
const listFlows = async ({ host, cluster }: ClusterConnection): Promise<[string, string][]> => {
  const lists = toHostEngines(host, cluster).map(async ({ docker }) => {
    const router = await inspectIfExists(docker, ROUTER_NAME)
    return router?.State.Running
      ? execInRouter(docker, ROUTER_NAME, ['conntrack', '-L', '--dst-nat'], deadlineSignal(30_000))
      : ''
  })
  const text = (await Promise.all(lists)).join('\n')
  return [...text.matchAll(/ src=(\S+) .* src=(\S+) /g)].map(([, from = '', to = '']) => [from, to])
}
