import { randomBytes } from 'node:crypto'
import {
  configureListeners,
  type ReplicaAccess,
} from '../../api/server/listener/configure-listeners.ts'
import type { ChannelView, LogLineView, NodeApi } from '../../api/server/node-api.ts'
import { serveHttp } from '../../api/server/serve-http.ts'
import type { ContainerLogLine } from '../../drivers/docker/log-lines.ts'
import type { CountedEvents } from '../../events/bus/event-counts.ts'
import type { EventHistory } from '../../events/bus/types.ts'
import type { HandlerReport } from '../../events/handlers/types.ts'
import { mergeChanges } from '../../lib/feed.ts'
import type { ChildControl } from '../../runtime/children/child-control.ts'
import type { NodeReplicas } from '../catalog/node-replicas.ts'
import type { NodeRoleDetails } from '../catalog/node-role-details.ts'
import type { ServiceNames } from '../catalog/service-names.ts'
import type { PeerChannel } from '../cluster/peer-channel.ts'
import type { NodeProxy } from '../network/proxy.ts'
import { CONTROL_SOCKET } from '../node/paths.ts'
import type { StatusFile } from '../node/status.ts'
import type { NodeContext } from '../wiring/node-context.ts'
import { createEngineTunnels } from './engine-tunnels.ts'

type NodeHttpOptions = Pick<NodeContext, 'settings' | 'catalog' | 'engine' | 'log' | 'signal'> & {
  childControl: ChildControl
  events: CountedEvents & { history: EventHistory; body(digest: string): Buffer | undefined }
  status: StatusFile
  handlers(): readonly HandlerReport[]
  replicas: NodeReplicas
  roleDetails: NodeRoleDetails
  serviceNames: ServiceNames
  proxy: Pick<NodeProxy, 'names' | 'ips'>
  replicaAccess: ReplicaAccess | undefined
  role: { lead: { take: NodeApi['lead'] }; drain: NodeApi['drain'] }
  /** For requests to other nodes. */
  channel: PeerChannel
  channelTo(id: string): ChannelView['channel']
  trust: NodeApi['trust']
  projects: NodeApi['projects']
  usage: {
    snapshot: NodeApi['usage']
    readings: NodeApi['containerUsage']
    machine: NodeApi['machineUsage']
  }
  records: Pick<NodeApi, 'kv' | 'table'>
  /** The address of the peer channel; port 0 disables it. */
  peerAddress: { host: string; port: number }
}

/** Serves the node's HTTP API on every configured listener until the signal aborts. */
export const serveNodeHttp = (options: NodeHttpOptions): Promise<void> => {
  const { settings, channel, peerAddress, status, log, signal } = options
  return serveHttp({
    api: createNodeApi(options),
    listeners: configureListeners({
      api: settings.api,
      replicas: options.replicaAccess,
      controlSocket: CONTROL_SOCKET,
      peerAddress,
      secure: channel.secure,
    }),
    onProblem: (name, problem) => {
      if (problem !== undefined) log.warn({}, problem)
      status.setWarning(`api ${name}`, problem)
    },
    log,
    signal,
  })
}

export const toCatalogApi = ({
  catalog,
  replicas,
  roleDetails,
  serviceNames,
  proxy,
}: Pick<NodeHttpOptions, 'catalog' | 'replicas' | 'roleDetails' | 'serviceNames' | 'proxy'>) => ({
  catalog,
  replicas,
  roleDetails,
  isCatalogComplete: () => replicas.isComplete() && roleDetails.isComplete(),
  addresses: {
    nodes: proxy.ips,
    replicas: serviceNames.addresses,
    changes: mergeChanges([proxy.names, serviceNames]),
  },
})

const createNodeApi = (options: NodeHttpOptions): NodeApi => {
  const { childControl, catalog, events, status, handlers, channel, channelTo } = options
  return {
    instanceId: randomBytes(4).toString('hex'),
    ...toCatalogApi(options),
    node: { status: status.current, changes: status.changes },
    children: {
      ...childControl,
      logs: async (child, request) => toLogLineViews(await childControl.logs(child, request)),
    },
    logs: async (request) => toLogLineViews(await childControl.ownLogs(request)),
    events,
    handlers,
    names: () =>
      [...(options.proxy.names.snapshot().endpoints?.values() ?? [])].map(
        ({ name, ip, isProxied, members }) => ({ name, ip, forwarded: isProxied, members }),
      ),
    lead: options.role.lead.take,
    drain: options.role.drain,
    trust: options.trust,
    projects: options.projects,
    openEngine: createEngineTunnels(options),
    usage: options.usage.snapshot,
    machineUsage: options.usage.machine,
    containerUsage: options.usage.readings,
    kv: options.records.kv,
    table: options.records.table,
    peers: {
      get: channel.get,
      channels: () => {
        const { self, members } = catalog.snapshot()
        const others = members.filter(({ id, status }) => id !== self && status !== 'left')
        return others.map(({ id, name }) => ({ id, name, channel: channelTo(id) }))
      },
      refused: channel.refused,
    },
  }
}

async function* toLogLineViews(
  lines: AsyncIterable<ContainerLogLine>,
): AsyncGenerator<LogLineView> {
  for await (const { time, stream, text } of lines) yield { time, stream, line: text }
}
