import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import type { Catalog } from '../../cluster/catalog/catalog.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { untilAborted } from '../../lib/time.ts'
import { type ComposeRecords, createLiveZone } from '../../network/dns/live-zone.ts'
import { type LocalDnsNode, writeLocalNames } from '../../network/dns/local-names.ts'
import { createResolvConf } from '../../network/dns/resolv-conf.ts'
import { runResponder } from '../../network/dns/responder.ts'
import {
  AGENT_ADDRESS,
  DNS_ADDRESS,
  DNS_PORT,
  findPortProblem,
  LOCAL_DNS_ADDRESSES,
  probeDnsmasq,
  probeUpstream,
} from '../../network/dns/servers.ts'
import { createDnsSupervisor } from '../../network/dns/supervise-dns.ts'
import { createUpstreamMonitor } from '../../network/dns/upstream.ts'
import type { Settings } from '../../spec/types.ts'
import { DNS_DIR, RESOLV_CONF, STOPPING_FILE } from '../node/paths.ts'
import { controlService, readServiceState, startService } from '../node/s6.ts'

/** The s6 services of the two dnsmasq processes. */
const DNS_SERVICE = 'dns'
const ZONE_SERVICE = 'dns-zone'

type NodeDnsOptions = {
  settings: Pick<Settings, 'dns' | 'children' | 'api' | 'host'>
  isAgentRestart: boolean
  catalog: Pick<Catalog, 'snapshot'>
  compose: ComposeRecords
  self: LocalDnsNode
  /** Called with undefined when the problem is resolved. */
  onProblem(topic: string, problem: string | undefined): void
  log: Logger
  signal: AbortSignal
}

/** Runs the node's DNS: two dnsmasq processes, and the part of the zone that the agent answers. */
export const startNodeDns = (options: NodeDnsOptions) => {
  const { isAgentRestart, settings, log, signal } = options
  // A host's node has no children, and runs a separate DNS server for its services.
  const isEnabled = settings.dns && !settings.host
  const resolvConf = createResolvConf({
    path: RESOLV_CONF,
    folder: DNS_DIR,
    address: DNS_ADDRESS,
    localAddresses: LOCAL_DNS_ADDRESSES,
    overrides: [...new Set(settings.children.flatMap(({ dns = [] }) => dns))],
  })
  const upstream = createUpstreamMonitor({ resolvConf, answers: probeUpstream, log, signal })
  const prepare = async (): Promise<string> => {
    const probeName = await writeLocalNames(DNS_DIR, options.self)
    // The script that starts dnsmasq looks for this file.
    if (settings.api.consul) await writeFile(`${DNS_DIR}/consul`, '')
    return probeName
  }
  const { watch, open, opened, answered } = createDnsSupervisor({
    isAgentRestart,
    log,
    signal,
    isEnabled,
    onProblem: (problem) => options.onProblem('dns', problem),
    servers: {
      isStarted: isDnsStarted,
      prepare,
      start: startDns,
      stop: stopDns,
      answer: probeDnsmasq,
      findPortProblem,
    },
    resolvConf,
    isStopping: () => existsSync(STOPPING_FILE),
  })
  const openAndOrder = async (): Promise<void> => {
    await open()
    if (isEnabled) await upstream.order()
  }
  return {
    isEnabled,
    /** Resolves when the children may start. */
    firstAttempt: openAndOrder().catch((error: unknown) => {
      log.error({ error: describeError(error) }, 'DNS could not be started, trying again')
    }),
    opened,
    components: {
      watch,
      upstream: upstream.watch,
      zone: async (): Promise<void> => {
        // Wait until DNS works: on the host network, another server may be using these addresses.
        await Promise.race([answered, untilAborted(signal)])
        if (signal.aborted) return
        const { catalog, compose, self: localNode, isAgentRestart } = options
        const zone = createLiveZone({ catalog, compose, localNode, isAgentRestart })
        await runResponder({ host: AGENT_ADDRESS, port: DNS_PORT, zone, signal })
      },
    },
  }
}

export type NodeDns = ReturnType<typeof startNodeDns>

/** Whether s6 wants the services up. A restarted agent may find them running. */
const isDnsStarted = async (): Promise<boolean> =>
  (await readServiceState(DNS_SERVICE, 'wantedup')) === 'true'

const startDns = async (): Promise<void> => {
  await Promise.all([ZONE_SERVICE, DNS_SERVICE].map(startService))
}

/** Resolves when both have exited, or after 2 s. */
const stopDns = async (): Promise<void> => {
  await Promise.all(
    [DNS_SERVICE, ZONE_SERVICE].map((service) =>
      controlService(service, ['-wD', '-T', '2000', '-d']),
    ),
  )
}
