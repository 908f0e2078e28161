import type { Catalog } from '../cluster/catalog/catalog.ts'
import { watchDuplicateNames } from '../cluster/diagnostics/duplicate-names.ts'
import { wildcardAddress } from '../cluster/membership/serf-config.ts'
import { waitForCatalog } from '../cluster/outputs/wait-for-catalog.ts'
import { servePipe } from '../events/bus/pipe.ts'
import { emitServiceEvents } from '../events/bus/service-events.ts'
import { filesOutput } from '../events/files/files-output.ts'
import { replicasFileOutput } from '../events/files/replicas-file.ts'
import type { HostServices } from '../host/host-services.ts'
import type { Logger } from '../lib/log.ts'
import { untilAborted } from '../lib/time.ts'
import { dnsOutput } from '../network/dns/dns-output.ts'
import { hostsOutput } from '../network/hosts-file/hosts-output.ts'
import type { ChildControl } from '../runtime/children/child-control.ts'
import { extraHosts } from '../runtime/children/extra-hosts.ts'
import { removeOrphanedHelpers } from '../runtime/children/orphaned-helpers.ts'
import { cleanUpAfterSwarmTask } from '../runtime/children/swarm-cleanup.ts'
import { serveNodeHttp, toCatalogApi } from './api/http-api.ts'
import type { ChildDependencies } from './catalog/child-dependencies.ts'
import type { NodeReplicas } from './catalog/node-replicas.ts'
import type { NodeRoleDetails } from './catalog/node-role-details.ts'
import type { ServiceNames } from './catalog/service-names.ts'
import type { NodeClock } from './cluster/clock.ts'
import { watchNodeDeaths } from './cluster/engine-deaths.ts'
import type { Membership } from './cluster/membership.ts'
import type { NodePartition } from './cluster/partition.ts'
import type { PeerChannel } from './cluster/peer-channel.ts'
import type { NodeTrust } from './cluster/secret/trust.ts'
import type { SharedTables } from './cluster/shared-tables.ts'
import type { AgentEvents } from './events/events.ts'
import type { NodeHandlers } from './events/handlers.ts'
import type { NodeTemplates } from './events/templates.ts'
import type { ApiCallers } from './host/projects/api-callers.ts'
import type { NodeDns } from './network/dns.ts'
import type { NodeProxy } from './network/proxy.ts'
import type { NodeReachability } from './network/reachability.ts'
import { describeLocalNode } from './node/local-node.ts'
import { writeAgentUp, writeMe } from './node/me-files.ts'
import { DNS_DIR, HOSTS_FILE, SHARED_DIR } from './node/paths.ts'
import type { StatusFile } from './node/status.ts'
import type { NodeRole } from './role/role.ts'
import { followHost } from './runtime/follow-host.ts'
import { createUsageSampler } from './runtime/usage-sampler.ts'
import type { NodeContext } from './wiring/node-context.ts'

type ComponentsOptions = Pick<
  NodeContext,
  'settings' | 'boot' | 'engine' | 'catalog' | 'log' | 'signal'
> & {
  isAgentRestart: boolean
  childControl: ChildControl
  replicas: NodeReplicas
  roleDetails: NodeRoleDetails
  serviceNames: ServiceNames
  dependencies: ChildDependencies
  apiCallers: ApiCallers
  membership: Membership
  reachability: NodeReachability
  partition: NodePartition
  channel: PeerChannel
  clock: NodeClock
  trust: NodeTrust
  events: AgentEvents
  handlers: NodeHandlers
  dns: NodeDns
  proxy: NodeProxy
  role: NodeRole
  templates: NodeTemplates
  services: HostServices
  records: SharedTables
  status: StatusFile
  /** Resolves when Serf first answers. */
  up: Promise<void>
}

/** The agent's long-running components, by name. Each returns on abort and may be restarted. */
export const createComponents = (
  options: ComponentsOptions,
): Record<string, () => Promise<void>> => {
  const {
    settings,
    boot,
    engine,
    catalog,
    replicas,
    serviceNames,
    membership,
    partition,
    events,
    status,
    log,
    signal,
    proxy,
  } = options
  const self = describeLocalNode(settings, boot, engine)
  const hostsOptions = {
    aliases: settings.children.flatMap(({ links }) => links.map(({ alias }) => alias)),
    extra: extraHosts(settings.children, engine?.inspect),
    localNode: { name: boot.name, ip: self.address },
    onFirstWrite: options.role.onHostsFileWritten,
  }
  const catalogReady = waitForCatalog({ catalog, isAgentRestart: options.isAgentRestart, signal })
  const usage = createUsageSampler({ engine, isHost: settings.host, log, signal })
  return {
    serf: membership.components.serf,
    join: membership.components.join,
    ...partition.components,
    ...options.trust.components,
    lead: options.role.lead.run,
    founding: options.role.founding.run,
    clock: options.clock.run,
    ...options.reachability.components,
    ...(engine && {
      'orphaned helpers': async () => {
        await removeOrphanedHelpers(engine.docker, { cluster: boot.cluster }, log)
        await untilAborted(signal)
      },
      protection: async () => {
        await (await import('./node/protect-node.ts')).protectNode(engine, { log, signal })
        await untilAborted(signal)
      },
      deaths: () =>
        watchNodeDeaths({
          docker: engine.docker,
          // A configured SERF_IP may be shared with other hosts.
          hostAddress:
            boot.ports_at === 'host' && settings.serf_ip === undefined ? boot.serf_ip : undefined,
          onDeath: (addresses, diedAt) => {
            partition.markDead(addresses, diedAt)
            catalog.markDead(addresses, diedAt)
          },
          onTaskEnd: (task) =>
            void cleanUpAfterSwarmTask(engine.docker, { task, cluster: boot.cluster }, log),
          log,
          signal,
        }),
    }),
    ports: membership.components.ports,
    announcement: async () => {
      await writeMe(boot)
      await options.up
      await writeAgentUp()
      await untilAborted(signal)
    },
    pipe: () =>
      servePipe({
        path: `${SHARED_DIR}/parent`,
        emit: (name, payload) => events.raise(name, Buffer.from(payload), { origin: 'pipe' }),
        log,
        signal,
      }),
    handlers: options.handlers.run,
    'member events': events.components.members,
    'service events': () =>
      emitServiceEvents({
        replicas,
        startedAt: Number(status.current().timestamp) * 1000,
        publish: events.publishServiceEvent,
        signal,
      }),
    ...replicas.components,
    ...options.roleDetails.components,
    ...serviceNames.components(options.dns.opened),
    ...options.dependencies.components,
    'replicas file': () => replicasFileOutput.run({ catalog: replicas, signal, log }),
    ...(settings.api.consul && {
      'consul dns': async () =>
        (await import('./api/consul-dns.ts')).serveConsulDns(toCatalogApi(options), signal),
    }),
    'supervisor events': events.components.supervisor,
    hosts: async () => {
      await Promise.all([catalogReady.names, proxy.ready])
      await hostsOutput.run({
        catalog: proxy.names,
        signal,
        log,
        path: HOSTS_FILE,
        ...hostsOptions,
      })
    },
    proxy: async () => {
      await catalogReady.names
      await proxy.run()
    },
    ...(options.dns.isEnabled && {
      'dns names': async () => {
        await Promise.all([catalogReady.names, proxy.ready, options.dns.opened])
        await dnsOutput.run({
          catalog: proxy.names,
          signal,
          log,
          folder: DNS_DIR,
          localNode: self,
        })
      },
      'dns watch': options.dns.components.watch,
      'dns upstream': options.dns.components.upstream,
      'dns zone': options.dns.components.zone,
    }),
    api: () =>
      serveNodeHttp({
        settings,
        childControl: options.childControl,
        catalog,
        events,
        status,
        handlers: options.handlers.report,
        engine,
        replicas,
        roleDetails: options.roleDetails,
        serviceNames,
        proxy,
        replicaAccess: settings.host ? options.apiCallers.access : undefined,
        role: options.role,
        channel: options.channel,
        trust: options.trust.api,
        projects: options.services.api,
        records: options.records,
        usage,
        channelTo: (id) => partition.probes.of(id).channel,
        peerAddress: { host: wildcardAddress(boot.serf_ip), port: boot.peer_bind },
        log,
        signal,
      }),
    usage: usage.run,
    records: options.records.run,
    services: options.services.run,
    ...(engine &&
      options.dns.isEnabled &&
      !settings.host && {
        'host services': async () => {
          await options.dns.opened
          await followHost({ engine, boot, onChange: serviceNames.setLocalHost, log, signal })
        },
      }),
    log: () => logMemberChanges(catalog, { log, signal }),
    names: () =>
      watchDuplicateNames({
        self: boot.id,
        catalog,
        onProblem: (problem) => status.setWarning('name', problem),
        log,
        signal,
      }),
    heartbeat: () => status.heartbeat(signal),
    templates: async () => {
      await Promise.all([catalogReady.names, proxy.ready])
      await options.templates.run()
    },
    files: async () => {
      await catalogReady.ports
      await filesOutput.run({ catalog, signal, log })
    },
  }
}

const logMemberChanges = async (
  catalog: Catalog,
  { log, signal }: { log: Logger; signal: AbortSignal },
): Promise<void> => {
  for await (const change of catalog.changes(signal)) {
    if (change.type === 'snapshot' || change.type === 'member-update') continue
    const { id, role, addr, status, refused } = change.member
    log.info({ id, role, addr, status, ...(refused ? { refused } : {}) }, change.type)
  }
}
