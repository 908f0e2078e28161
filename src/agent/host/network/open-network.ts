import { wakeOnDockerEvent } from '../../../drivers/docker/wake-on-event.ts'
import { openHostLegacy } from '../../../host/migrations/legacy-network.ts'
import { createHostNames } from '../../../host/network/host-names.ts'
import { createHostNetwork } from '../../../host/network/host-network.ts'
import { createHostOneOffs } from '../../../host/network/host-one-offs.ts'
import { describeError } from '../../../lib/errors.ts'
import { monotonicNow } from '../../../lib/time.ts'
import { writeDnsmasqHosts } from '../../../network/dns/write-dnsmasq-hosts.ts'
import { renderPortTable } from '../../../network/ports/render-port-table.ts'
import { checkPeer } from '../../../network/router/reset-connections.ts'
import { openRouter } from '../../../network/router/router.ts'
import { createAbsentPeerWatch } from '../../../network/tunnel/absent-peers.ts'
import { createLostPeerWatch } from '../../../network/tunnel/lost-peers.ts'
import { createSilentPeerWatch } from '../../../network/tunnel/silent-peers.ts'
import { LABEL } from '../../../runtime/labels.ts'
import { supervisePorts } from '../../../runtime/ports/supervise-ports.ts'
import { findTableObstacle } from '../../../runtime/ports/table-helper.ts'
import { REPLICA_NETWORK } from '../../../runtime/replicas/replica-network.ts'
import { readIngressSettings } from '../../../scheduler/ingress/settings.ts'
import { DNS_DIR } from '../../node/paths.ts'
import type { HostContext } from '../host-context.ts'
import { openHostNameServers } from './host-name-servers.ts'
import { openHostRoutes } from './host-routes.ts'
import { createHostTunnel } from './host-tunnel.ts'

/** Makes the router, the tunnel and the published ports of this host, and what steers them. */
export const openHostNetwork = async (context: HostContext) => {
  const { engine, net, state, saved, wake: onChange, wakeReplicas, signal } = context
  const { settings, boot, proxy, log } = context.node
  const { self, store, table } = context.identity
  const { docker, inspect } = engine
  const { router: address, gateway, subnet, node } = net
  const obstacle = await findTableObstacle(docker)
  const router = openRouter({
    docker,
    image: inspect.Image,
    uplink: { network: REPLICA_NETWORK, address, gateway, subnet, node, allowsTable: !obstacle },
    labels: { [LABEL.helper]: 'router' },
    onChange: () => {
      nameServers.onRouterChange()
      wakeReplicas()
      onChange()
      void context.protectRouter(router.status())
    },
    log,
    signal,
  })
  const nameServers = openHostNameServers(context, router)
  const routes = openHostRoutes({ engine, boot, onChange, log, signal })
  const publicKey = () => router.status().publicKey
  const tunnel = await createHostTunnel({
    self,
    boot,
    engine,
    net,
    publicKey,
    findOverloaded: (hostId) => {
      const [peer, own] = [hostId, self].map((id) => state.view?.state.hosts.get(id))
      if (peer?.overload !== undefined) return peer.name
      return own?.overload === undefined ? undefined : 'this host'
    },
    onChange,
    log,
    signal,
  })
  const absentPeers = createAbsentPeerWatch({
    ping: router.ping,
    isNodeAnswering: tunnel.isNodeAnswering,
    onChange,
    signal,
  })
  const silentPeers = createSilentPeerWatch({ ping: tunnel.ping, onChange, signal })
  const followSuspicions = async (): Promise<void> => {
    for await (const member of context.node.suspicions(signal)) silentPeers.onSuspicion(member)
  }
  const names = createHostNames({
    apiPorts: { own: settings.api.port, consul: settings.api.consul?.port },
    net,
    store,
    proxy,
    writeHosts: (file, text) => writeDnsmasqHosts(DNS_DIR, file, text, 'services'),
    onError: (error) =>
      log.warn({ error: describeError(error) }, 'could not save the names of services'),
  })
  const portSupervisor = supervisePorts({
    docker,
    image: inspect.Image,
    createdAt: inspect.Created,
    router: net.router,
    obstacle,
    renderTable: renderPortTable,
    onChange,
    log,
    signal,
  })
  const network = createHostNetwork({
    net,
    router,
    routes,
    tunnel,
    absentPeers,
    silentPeers,
    lostPeers: createLostPeerWatch({ check: (peer) => checkPeer(router.exec, peer), log, signal }),
    names,
    portSupervisor,
    ingressSettings: () => readIngressSettings(table),
    savedFacts: saved.hosts.get(self)?.network,
    onDrainChange: wakeReplicas,
    onChange,
  })
  const publishers = { image: inspect.Config.Image, addressOf: names.addressOf }
  const legacy = await openHostLegacy({ saved, gateway, publishers, onLoaded: onChange })
  const oneOffs = createHostOneOffs({
    docker,
    watchContainers: (event, now) =>
      void wakeOnDockerEvent({ docker, label: LABEL.oneOff, event, wake: { now }, log, signal }),
    table,
    routing: network.routing,
    state,
    now: monotonicNow,
    wake: () => {
      onChange()
      wakeReplicas()
    },
    signal,
  })
  return {
    ...network,
    legacy,
    oneOffs,
    nameServers,
    waitForPorts: portSupervisor.waitForPorts,
    refreshRoutes: routes.refresh,
    loops: [
      router.run,
      routes.run,
      nameServers.run,
      tunnel.run,
      portSupervisor.run,
      followSuspicions,
    ],
  }
}
