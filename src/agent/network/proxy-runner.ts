// Decides whether the node needs HAProxy, and starts, updates or stops it.
import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { wildcardAddress } from '../../cluster/membership/serf-config.ts'
import { describeError } from '../../lib/errors.ts'
import type { Endpoint } from '../../network/endpoints/endpoint.ts'
import type { ServiceEndpoint } from '../../network/endpoints/service-endpoints.ts'
import { VIRTUAL_SUBNET } from '../../network/endpoints/virtual-addresses.ts'
import type { HostServiceRoutes, ProxySpec } from '../../network/proxy/haproxy-backends.ts'
import { redirectToProxy } from '../../network/proxy/redirect.ts'
import type { Settings } from '../../spec/types.ts'
import { type BootRecord, findProxyPort } from '../node/boot.ts'
import type { LocalEngine } from '../node/local-node.ts'
import { PROXY_CERTIFICATE_FILE, PROXY_DIR, TUNNEL_SOCKET } from '../node/paths.ts'
import { toHelperEngine } from './advertise-context.ts'
import { applyProxyConfig, stopProxy } from './proxy-service.ts'

/** The proxy keeps running this long after its last use, because programs cache addresses. */
const LINGER_MS = 600_000
/** Marks that the redirect rule is installed. Both are gone when the container restarts. */
const REDIRECT_MARKER_FILE = `${PROXY_DIR}/redirected`

/** All that the configuration of the proxy depends on. */
export type ProxyInputs = {
  endpoints: readonly Endpoint[]
  /** The routes from this node's children to Compose services. */
  services: readonly ServiceEndpoint[]
  /** The ports of this node that other hosts can reach only through its proxy. */
  servedPorts: readonly number[]
  hostRoutes: HostServiceRoutes | undefined
  /** The addresses of other proxies that do not answer. */
  unreachable: ReadonlySet<string>
  certificateId: string | undefined
}

type ProxyRunnerOptions = {
  engine: LocalEngine
  /** Of the node's container. */
  address: string
  boot: BootRecord
  settings: Settings
  hasLocalClients: boolean
  onProblem(problem: string | undefined): void
}

export const createProxyRunner = (options: ProxyRunnerOptions) => {
  const { engine, boot, settings, hasLocalClients, onProblem } = options
  let lastNeededAt = Number.NEGATIVE_INFINITY
  let hostLastNeededAt = Number.NEGATIVE_INFINITY

  const installRedirect = async (signal: AbortSignal): Promise<void> => {
    if (existsSync(REDIRECT_MARKER_FILE)) return
    const { node, labels } = toHelperEngine(engine, boot)
    const helper = { docker: engine.docker, node, labels: labels.redirect, signal }
    await redirectToProxy(helper, { net: VIRTUAL_SUBNET, port: settings.names_port })
    await writeFile(REDIRECT_MARKER_FILE, '')
  }

  return {
    /** Notes that the host's services have needed the proxy until now. */
    noteHostUse: (): void => {
      hostLastNeededAt = performance.now()
    },
    isNeeded: ({ endpoints, services, servedPorts, hostRoutes }: ProxyInputs): boolean => {
      if (services.length > 0 || endpoints.some(({ isProxied }) => isProxied))
        lastNeededAt = performance.now()
      const isServing = boot.forwarder_port !== undefined && servedPorts.length > 0
      const idleMs = performance.now() - Math.max(lastNeededAt, hostLastNeededAt)
      return isServing || hostRoutes?.isNeeded === true || idleMs < LINGER_MS
    },
    /** Resolves to whether names may resolve to the proxy. */
    sync: async (inputs: ProxyInputs, isNeeded: boolean, signal: AbortSignal): Promise<boolean> => {
      // Leave the previous agent's proxy running until the host's services are known.
      if (settings.host && !inputs.hostRoutes) return true
      if (!isNeeded) {
        await stopProxy()
        return true
      }
      try {
        await applyProxyConfig(toProxySpec(inputs, options), signal)
        if (hasLocalClients && lastNeededAt > Number.NEGATIVE_INFINITY)
          await installRedirect(signal)
        onProblem(undefined)
        return true
      } catch (error) {
        if (signal.aborted) throw error
        onProblem(`the proxy is not running: ${describeError(error)}`)
        return false
      }
    },
  }
}

const toProxySpec = (
  { endpoints, services, servedPorts, hostRoutes, unreachable, certificateId }: ProxyInputs,
  { address, boot, settings, hasLocalClients }: ProxyRunnerOptions,
): ProxySpec => ({
  port: settings.names_port,
  isSocketActivated: !settings.host,
  // Without local clients, skip the node's own endpoints: each new one would cost a reload.
  endpoints: [
    ...(hasLocalClients ? [...endpoints, ...services] : []),
    ...(hostRoutes?.endpoints ?? []),
  ],
  ...(hostRoutes && { serviceAddress: hostRoutes.address, replicas: hostRoutes.replicas }),
  unreachable,
  ...(certificateId && { certificate: PROXY_CERTIFICATE_FILE, certificateId }),
  ...(findProxyPort(boot, settings) !== undefined && {
    served: {
      host: wildcardAddress(boot.serf_ip),
      port: settings.forwarder_port,
      address,
      ports: servedPorts,
      ...(settings.host && { tunnelSocket: TUNNEL_SOCKET }),
      isEngineOnly: boot.forwarder_port === undefined,
    },
  }),
})
