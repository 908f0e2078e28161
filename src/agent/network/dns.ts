import { existsSync } from 'node:fs'
import type { Catalog } from '../../cluster/catalog/catalog.ts'
import type { Logger } from '../../lib/log.ts'
import { untilAborted } from '../../lib/time.ts'
import { createLiveZone } from '../../network/dns/live-zone.ts'
import type { LocalDnsNode } from '../../network/dns/local-names.ts'
import { writeLocalNames } from '../../network/dns/local-names.ts'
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
import { controlService, readServiceState } from '../node/s6.ts'

export type NodeDnsOptions = {
  settings: Pick<Settings, 'dns' | 'children'>
  isAgentRestart: boolean
  catalog: Pick<Catalog, 'snapshot'>
  self: LocalDnsNode
  /** What is wrong with DNS; undefined when nothing is. */
  onProblem: (problem: string | undefined) => void
  log: Logger
  signal: AbortSignal
}

/** The node's DNS: its two dnsmasq, and the part of the zone that the agent answers itself. */
export const createNodeDns = (options: NodeDnsOptions) => {
  const { settings, log, signal } = options
  const resolvConf = createResolvConf({
    path: RESOLV_CONF,
    folder: DNS_DIR,
    address: DNS_ADDRESS,
    own: LOCAL_DNS_ADDRESSES,
    overrides: [...new Set(settings.children.flatMap(({ dns = [] }) => dns))],
  })
  const upstream = createUpstreamMonitor({ resolvConf, answers: probeUpstream, log, signal })
  const { watch, open, opened, answered } = createDnsSupervisor({
    ...options,
    isWanted: settings.dns,
    servers: {
      isStarted: isDnsStarted,
      prepare: () => writeLocalNames(DNS_DIR, options.self),
      start: startDns,
      stop: stopDns,
      answer: probeDnsmasq,
      findPortProblem,
    },
    resolvConf,
    isStopping: () => existsSync(STOPPING_FILE),
  })
  return {
    isWanted: settings.dns,
    /** Resolves when the children may start. */
    open: async (): Promise<void> => {
      await open()
      if (settings.dns) await upstream.order()
    },
    opened,
    parts: {
      watch,
      upstream: upstream.watch,
      zone: async (): Promise<void> => {
        // Not before DNS works: on the host's network another server may have these addresses.
        await Promise.race([answered, untilAborted(signal)])
        if (signal.aborted) return
        const { catalog, self: own, isAgentRestart } = options
        const zone = createLiveZone({ catalog, own, isAgentRestart })
        await runResponder({ host: AGENT_ADDRESS, port: DNS_PORT, zone, signal })
      },
    },
  }
}

export type NodeDns = ReturnType<typeof createNodeDns>

const [DNS, ZONE] = ['dns', 'dns-zone']

/** Whether the services are wanted up, as an agent that is restarted may find them. */
export const isDnsStarted = async (): Promise<boolean> =>
  (await readServiceState(DNS, 'wantedup')) === 'true'

export const startDns = async (): Promise<void> => {
  await Promise.all([ZONE, DNS].map((service) => controlService(service, ['-u'])))
}

/** Resolves when both have ended, or after 2 s. */
export const stopDns = async (): Promise<void> => {
  await Promise.all(
    [DNS, ZONE].map((service) => controlService(service, ['-wD', '-T', '2000', '-d'])),
  )
}
