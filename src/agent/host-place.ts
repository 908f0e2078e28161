import { existsSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import type { Settings } from '../config/types.ts'
import { describeError } from '../lib/errors.ts'
import { writeAtomic } from '../lib/files.ts'
import { joinHostPort } from '../lib/host-port.ts'
import { tcpAnswers } from '../lib/tcp-answers.ts'
import { backoffMs, pause } from '../lib/wait.ts'
import { takeServices } from '../reach/redirect.ts'
import type { HostNet } from '../replicas/addresses.ts'
import { ensureHostNetwork, joinHostNetwork } from '../replicas/host-network.ts'
import { waitingWays } from '../replicas/service-ways.ts'
import { openStore } from '../replicas/store.ts'
import type { Boot } from './boot.ts'
import type { NodeForward } from './node-forward.ts'
import type { OwnEngine } from './own-node.ts'
import { DNS_DIR, FORWARD_DIR, SERVICES_FILE } from './paths.ts'
import { reachEngine } from './reach-parts.ts'
import { control } from './s6.ts'

export type HostPlaceOptions = {
  settings: Pick<Settings, 'names_port'>
  boot: Boot
  engine: OwnEngine
  forward: Pick<NodeForward, 'serveServices'>
  /** Why no service can run here; undefined: nothing any more. */
  onProblem(problem: string | undefined): void
  signal: AbortSignal
}

/** The node that this one replaces has the address until it is gone. */
const RETRY = { firstMs: 100, maxMs: 5_000 }
/** How long to wait at most until the forwarder takes connections. */
const EXPECT_MS = 3_000
/** There as long as the network of the node, which is new at each start of its container. */
const TAKEN = `${FORWARD_DIR}/services`

/** The place of this node on the network of the services: its own address, and those of all services. */
export const createHostPlace = (options: HostPlaceOptions) => {
  const { settings, boot, engine, forward, onProblem, signal } = options

  const takeAddresses = async ({ upper, node: address }: HostNet): Promise<void> => {
    const { node, labels } = reachEngine(engine, boot)
    const helper = { docker: engine.docker, node, labels: labels.redirect, signal }
    await takeServices(helper, { net: upper, address, port: settings.names_port })
    await writeFile(TAKEN, '')
  }

  /** Connections that come with the address wait for the first look at the containers. */
  const expectConnections = async ({ node }: HostNet, taken: Promise<void>): Promise<void> => {
    const { addresses } = (await openStore(SERVICES_FILE)).current()
    if (Object.keys(addresses).length === 0) return
    await taken
    forward.serveServices({ address: node, ways: waitingWays(addresses) })
    const until = performance.now() + EXPECT_MS
    const place = joinHostPort(node, settings.names_port)
    while (performance.now() < until && !(await tcpAnswers(place, EXPECT_MS, signal))) {
      await pause(20, signal)
    }
  }

  const tryToOpen = async (): Promise<{ net: HostNet; taken: Promise<void> }> => {
    const net = await ensureHostNetwork(engine.docker)
    await mkdir(`${DNS_DIR}/services`, { recursive: true, mode: 0o755 })
    await mkdir(FORWARD_DIR, { recursive: true, mode: 0o700 })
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
    await control('dns-services', ['-u'])
    return { net, taken }
  }

  return {
    /**
     * Tries until the engine has a network for them; undefined after an abort. `taken`: the node has the addresses of
     * services, which containers that only start do not need yet.
     */
    open: async (): Promise<{ net: HostNet; taken: Promise<void> } | undefined> => {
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
