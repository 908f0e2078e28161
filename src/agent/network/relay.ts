import type { PortMap } from '../../drivers/docker/container-types.ts'
import { createWaker } from '../../lib/async.ts'
import type { Logger } from '../../lib/log.ts'
import { watchLocalAddresses } from '../../network/advertise/local-address.ts'
import type { RelaySpec } from '../../network/advertise/relay/relay-container.ts'
import { superviseRelay } from '../../network/advertise/relay/supervise-relay.ts'
import type { Settings } from '../../spec/types.ts'
import type { BootRecord } from '../node/boot.ts'
import { type LocalEngine, refreshLocalEngine } from '../node/local-node.ts'
import { toHelperEngine } from './advertise-context.ts'

export type NodeRelayOptions = {
  settings: Pick<Settings, 'forwarder_port'>
  boot: BootRecord
  engine: LocalEngine | undefined
  onProblem(problem: string | undefined): void
  /** What the relay publishes for the children has changed. */
  onPublished(): void
  log: Logger
  signal: AbortSignal
}

/** Keeps the relay running that publishes this node's ports on its host, when it has one. */
export const createNodeRelay = (options: NodeRelayOptions) => {
  const { boot, engine, onProblem, log, signal } = options
  const wake = createWaker()
  let published: PortMap = {}

  /** The relay forwards to the node's address on the network that both are on, which may change. */
  const spec = async (own: LocalEngine): Promise<RelaySpec | undefined> => {
    const { relay } = boot
    const { inspect } = await refreshLocalEngine(own)
    const target = relay && inspect.NetworkSettings.Networks[relay.network]?.IPAddress
    if (!relay || !target) return undefined
    const { node, labels } = toHelperEngine(own, boot)
    return { node, labels: labels.relay, ...relay, target }
  }
  const onRelay = (ports: PortMap): void => {
    const { bind_port, peer_bind } = boot
    const gossip = [`${bind_port}/tcp`, `${bind_port}/udp`]
    const own = new Set([...gossip, `${peer_bind}/tcp`, `${options.settings.forwarder_port}/tcp`])
    const ofChildren = Object.entries(ports).filter(([port]) => !own.has(port))
    if (JSON.stringify(ofChildren) === JSON.stringify(Object.entries(published))) return
    published = Object.fromEntries(ofChildren)
    options.onPublished()
  }
  const keep = (own: LocalEngine): Promise<void> =>
    superviseRelay({
      docker: own.docker,
      nodeId: own.inspect.Id,
      spec: () => spec(own),
      onRelay,
      onProblem,
      wake,
      log,
      signal,
    })
  return {
    /** What the relay publishes for the children. */
    published: (): PortMap => published,
    parts: engine &&
      boot.relay && {
        relay: () => keep(engine),
        'relay target': () => watchLocalAddresses(wake.now, signal),
      },
  }
}
