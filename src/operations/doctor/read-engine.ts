import * as v from 'valibot'
import { findHostNode } from '../../connect/nodes/find-host.ts'
import type { ContainerInspect, Docker } from '../../drivers/docker/client.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { CommandError } from '../../lib/command-error.ts'
import { containerAddresses } from '../../network/advertise/container-addresses.ts'
import { RELAY_OF } from '../../network/advertise/relay/relay-container.ts'
import { LABEL } from '../../runtime/labels.ts'
import { buildIdentityOf } from '../base-image/build-identity.ts'
import { readContainerPackageDate } from '../base-image/package-date.ts'
import type { EngineFacts } from './observation.ts'

export type EngineState = {
  facts: EngineFacts
  node: ContainerInspect
  router: ContainerInspect | undefined
  /** Where the node's relay forwards a TCP port, on the network of the two. */
  relay: { address: string; port: number } | undefined
}

const ICC_OPTION = 'com.docker.network.bridge.enable_icc'

const InfoSchema = v.object({
  SystemTime: v.fallback(v.string(), ''),
  IPv4Forwarding: v.fallback(v.boolean(), true),
})

/** Reads what the engine knows about itself and about Serfnode's containers. */
export const readEngine = async (docker: Docker): Promise<EngineState> => {
  // It opens the connection, so that the clock is read within a short request.
  const node = await findHostNode(docker)
  if (!node?.State.Running) throw new CommandError('no-node', 'its node does not run')
  const before = Date.now()
  const info = await docker.info()
  const after = Date.now()
  const { SystemTime, IPv4Forwarding } = v.parse(InfoSchema, info)
  const time = Date.parse(SystemTime)
  const [router, relay, networks] = await Promise.all([
    findRouter(docker),
    findRunning(docker, `${RELAY_OF}=${node.Id}`),
    docker.listNetworks({ names: Object.keys(node.NetworkSettings.Networks) }),
  ])
  const readAge = async (container: ContainerInspect): Promise<number> =>
    after - (await readContainerPackageDate(docker, container))
  const [nodeAge, routerAge] = await Promise.all([readAge(node), router && readAge(router)])
  const facts = {
    version: buildIdentityOf(node).version,
    engineVersion: info.ServerVersion,
    packageAgeMs: { node: nodeAge, router: routerAge },
    clockAheadMs: Number.isNaN(time) ? undefined : { min: time - after, max: time - before },
    forwardsIpv4: IPv4Forwarding,
    isolatesContainers: networks.some(({ Options }) => Options?.[ICC_OPTION] === 'false'),
    needsRelay: relay !== undefined || !publishesPorts(node),
    isRouterRunning: router !== undefined,
    nodeAddresses: containerAddresses(node),
  }
  return { facts, node, router, relay: relay && findForwardedPort(relay) }
}

export const findRouter = (docker: Docker): Promise<ContainerInspect | undefined> =>
  findRunning(docker, `${LABEL.helper}=router`)

const findRunning = async (docker: Docker, label: string) => {
  const [container] = await docker.listContainers({ labels: [label] })
  return container && inspectIfExists(docker, container.Id)
}

const publishesPorts = ({ NetworkSettings }: ContainerInspect): boolean =>
  Object.values(NetworkSettings.Ports).some((bindings) => bindings?.length)

/** Any port will do, since even a refusal has passed between the two containers. */
const findForwardedPort = (relay: ContainerInspect): EngineState['relay'] => {
  const [address] = containerAddresses(relay)
  const port = relay.Config.Cmd?.find((argument) => argument.endsWith('/tcp'))
  return address && port ? { address, port: Number.parseInt(port, 10) } : undefined
}
