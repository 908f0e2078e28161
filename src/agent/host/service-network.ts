import { existsSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { describeError } from '../../lib/errors.ts'
import { writeAtomic } from '../../lib/files.ts'
import { canConnectTcp, joinHostPort } from '../../lib/net.ts'
import { backoffMs, pause } from '../../lib/time.ts'
import { claimServiceSubnet } from '../../network/proxy/redirect.ts'
import { ensureHostNetwork, joinHostNetwork } from '../../runtime/replicas/host-network.ts'
import { openHostStore } from '../../runtime/replicas/host-store.ts'
import type { HostSubnet } from '../../runtime/replicas/service-addresses.ts'
import { pendingEndpoints } from '../../runtime/replicas/service-endpoints.ts'
import type { Settings } from '../../spec/types.ts'
import { toHelperEngine } from '../network/advertise-context.ts'
import type { NodeProxy } from '../network/proxy.ts'
import type { BootRecord } from '../node/boot.ts'
import type { LocalEngine } from '../node/local-node.ts'
import { DNS_DIR, PROXY_DIR, SERVICES_FILE } from '../node/paths.ts'
import { controlService } from '../node/s6.ts'

export type ServiceNetworkOptions = {
  settings: Pick<Settings, 'names_port'>
  boot: BootRecord
  engine: LocalEngine
  forward: Pick<NodeProxy, 'serveServices'>
  /** Why no service can run here; undefined: nothing any more. */
  onProblem(problem: string | undefined): void
  signal: AbortSignal
}

/** The node that this one replaces has the address until it is gone. */
const RETRY = { firstMs: 100, maxMs: 5_000 }
/** How long to wait at most until the forwarder takes connections. */
const EXPECT_MS = 3_000
/** There as long as the network of the node, which is new at each start of its container. */
const TAKEN = `${PROXY_DIR}/services`

/** The place of this node on the network of the services: its own address, and those of all services. */
export const createServiceNetwork = (options: ServiceNetworkOptions) => {
  const { settings, boot, engine, forward, onProblem, signal } = options

  const takeAddresses = async ({ upper, node: address }: HostSubnet): Promise<void> => {
    const { node, labels } = toHelperEngine(engine, boot)
    const helper = { docker: engine.docker, node, labels: labels.redirect, signal }
    await claimServiceSubnet(helper, { net: upper, address, port: settings.names_port })
    await writeFile(TAKEN, '')
  }

  /** Connections that come with the address wait for the first look at the containers. */
  const expectConnections = async ({ node }: HostSubnet, taken: Promise<void>): Promise<void> => {
    const { addresses } = (await openHostStore(SERVICES_FILE)).current()
    if (Object.keys(addresses).length === 0) return
    await taken
    forward.serveServices({ address: node, endpoints: pendingEndpoints(addresses) })
    const until = performance.now() + EXPECT_MS
    const place = joinHostPort(node, settings.names_port)
    while (performance.now() < until && !(await canConnectTcp(place, EXPECT_MS, signal))) {
      await pause(20, signal)
    }
  }

  const tryToOpen = async (): Promise<{ net: HostSubnet; taken: Promise<void> }> => {
    const net = await ensureHostNetwork(engine.docker)
    await mkdir(`${DNS_DIR}/services`, { recursive: true, mode: 0o755 })
    await mkdir(PROXY_DIR, { recursive: true, mode: 0o700 })
    await writeAtomic(`${DNS_DIR}/services-at`, `${net.node}\n`)
    // An agent that was only restarted finds all of it, and a forwarder that goes on.
    const isTaken = existsSync(TAKEN)
    const taken = isTaken ? Promise.resolve() : takeAddresses(net)
    taken.catch(() => {
      // Whoever waits for it gets the error.
    })
    if (!isTaken) await expectConnections(net, taken)
    // Last: a node that this one replaces has the address until then.
    await joinHostNetwork(engine.docker, engine.inspect.Id, net)
    await controlService('dns-services', ['-u'])
    return { net, taken }
  }

  return {
    /**
     * Tries until the engine has a network for them; undefined after an abort. `taken`: the node has the addresses of
     * services, which containers that only start do not need yet.
     */
    open: async (): Promise<{ net: HostSubnet; taken: Promise<void> } | undefined> => {
      for (let failures = 0; !signal.aborted; failures++) {
        try {
          const opened = await tryToOpen()
          onProblem(undefined)
          return opened
        } catch (error) {
          if (signal.aborted) return undefined
          onProblem(describeError(error))
          await pause(backoffMs(failures, RETRY), signal)
        }
      }
      return undefined
    },
  }
}
