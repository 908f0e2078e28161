import type { PortMap } from '../../drivers/docker/container-types.ts'
import { createWaker } from '../../lib/async.ts'
import type { Advice } from '../../lib/steps.ts'
import { watchLocalAddresses } from '../../network/advertise/local-address.ts'
import type { RelaySpec } from '../../network/advertise/relay/relay-container.ts'
import { superviseRelay } from '../../network/advertise/relay/supervise-relay.ts'
import type { Settings } from '../../spec/types.ts'
import { type LocalEngine, refreshLocalEngine } from '../node/local-node.ts'
import type { NodeContext } from '../wiring/node-context.ts'
import { toHelperEngine } from './advertise-context.ts'

type NodeRelayOptions = Pick<NodeContext, 'boot' | 'engine' | 'log' | 'signal'> & {
  settings: Pick<Settings, 'forwarder_port'>
  onProblem(problem: string | Advice | undefined): void
  /** Called when the ports that the relay publishes for the children change. */
  onPublished(): void
}

/** Supervises the relay that publishes this node's ports on its host, if the node has one. */
export const createNodeRelay = (options: NodeRelayOptions) => {
  const { boot, engine, onProblem, log, signal } = options
  const wake = createWaker()
  let published: PortMap = {}

  /** The relay forwards to the node's address on their shared network, which may change. */
  const spec = async (localEngine: LocalEngine): Promise<RelaySpec | undefined> => {
    const { relay } = boot
    const { inspect } = await refreshLocalEngine(localEngine)
    const target = relay && inspect.NetworkSettings.Networks[relay.network]?.IPAddress
    if (!relay || !target) return undefined
    const { node, labels } = toHelperEngine(localEngine, boot)
    return { node, labels: labels.relay, ...relay, target, bindAddress: boot.bind_ip }
  }
  const onRelay = (ports: PortMap): void => {
    const { bind_port, peer_bind } = boot
    const gossip = [`${bind_port}/tcp`, `${bind_port}/udp`]
    const nodePorts = new Set([
      ...gossip,
      `${peer_bind}/tcp`,
      `${options.settings.forwarder_port}/tcp`,
    ])
    const childPorts = Object.entries(ports).filter(([port]) => !nodePorts.has(port))
    if (JSON.stringify(childPorts) === JSON.stringify(Object.entries(published))) return
    published = Object.fromEntries(childPorts)
    options.onPublished()
  }
  const supervise = (localEngine: LocalEngine): Promise<void> =>
    superviseRelay({
      docker: localEngine.docker,
      nodeId: localEngine.inspect.Id,
      spec: () => spec(localEngine),
      onRelay,
      onProblem,
      wake,
      log,
      signal,
    })
  return {
    /** The ports that the relay publishes for the children. */
    published: (): PortMap => published,
    components: engine &&
      boot.relay && {
        relay: () => supervise(engine),
        'relay target': () => watchLocalAddresses(wake.now, signal),
      },
  }
}
