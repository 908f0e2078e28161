import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { describeError } from '../../lib/errors.ts'
import { containerAddresses } from '../../network/advertise/container-addresses.ts'
import { DNS_FORWARDER } from '../../network/router/router-container.ts'
import { LABEL } from '../../runtime/labels.ts'
import type { ProbeTarget } from '../../views/schema/host-probe.ts'
import type { Attempt, Observation } from './observation.ts'
import { probeTunnels } from './probe-tunnels.ts'
import type { EngineState } from './read-engine.ts'
import { type ProbeEngine, probeInContainer, probeInHelper } from './run-probe.ts'

export type HostPlan = {
  targets: ProbeTarget[]
  /** Those with a ready replica on the host. */
  services: readonly { project: string; service: string }[]
  /** Only the node is probed, which needs no helper container. */
  isBrief: boolean
  /** Called as soon as the ports have been tried. */
  onPorts(node: Observation['node']): void
}

type Probes = Omit<Observation, 'host' | 'diagnosis' | 'excluded'>

const NO_ROUTER = { problem: 'its router does not run' }
const HOST_RUN_DIR = '/host-run'
const MAX_INSPECTED_REPLICAS = 10

export const attempt = <T>(work: Promise<T>): Promise<Attempt<T>> =>
  work.then(
    (value) => ({ value }),
    (error: unknown) => ({ problem: describeError(error) }),
  )

export const withoutProbes = (problem: string): Probes => ({
  engine: { problem },
  node: { problem },
  hostNetwork: { problem },
  tunnels: { problem },
  serviceLookup: { problem },
  outsideLookup: { problem },
})

/** Runs all probes side by side. Never rejects, and resolves only when its helpers are removed. */
export const observeHost = async (
  engine: ProbeEngine,
  state: EngineState,
  { targets, services, isBrief, onPorts }: HostPlan,
): Promise<Probes> => {
  const { facts, router, relay } = state
  const inNode = attempt(probeInContainer(engine, state.node.Id, { type: 'node', targets, relay }))
  void inNode.then(onPorts)
  if (isBrief)
    return { ...withoutProbes('it was not needed'), engine: { value: facts }, node: await inNode }
  const helper = {
    image: state.node.Image,
    NetworkMode: 'host',
    CapAdd: ['NET_ADMIN', 'NET_RAW'],
    Binds: [`/run:${HOST_RUN_DIR}:ro`],
  }
  const onHost = attempt(
    probeInHelper(engine, helper, { type: 'hostNetwork', targets, runDir: HOST_RUN_DIR }),
  )
  const [node, hostNetwork, tunnels, serviceLookup, outsideLookup] = await Promise.all([
    inNode,
    onHost,
    router ? attempt(probeTunnels(engine, router.Id)) : NO_ROUTER,
    lookUpService(engine, state, services).catch((error) => ({ problem: describeError(error) })),
    onHost.then((report) => lookUpOutside(engine, state, report)),
  ])
  return { engine: { value: facts }, node, hostNetwork, tunnels, serviceLookup, outsideLookup }
}

/** Docker gives the containers of a host without resolvers a public one, which must not be asked. */
const lookUpOutside = async (
  engine: ProbeEngine,
  { router }: EngineState,
  { value }: Observation['hostNetwork'],
): Promise<Observation['outsideLookup']> => {
  const { reply = 'silent' } = value?.resolvers[0] ?? {}
  if (reply === 'silent') return { problem: 'the host itself gets no answer' }
  if (!router) return NO_ROUTER
  const lookup = probeInContainer(engine, router.Id, { type: 'lookup', ...DNS_FORWARDER })
  return attempt(lookup.then(({ reply }) => reply))
}

/** The router answers only the addresses of replicas, so a helper asks from the network of one. */
const lookUpService = async (
  engine: ProbeEngine,
  { node, router }: EngineState,
  services: HostPlan['services'],
): Promise<Observation['serviceLookup']> => {
  if (!router) return NO_ROUTER
  const containers = await engine.docker.listContainers({ labels: [LABEL.replica] })
  const replicas = containers.flatMap(({ Id, Labels }) => {
    const owner = services.find(({ project, service }) =>
      Labels[LABEL.replica]?.startsWith(`${project}/${service}/`),
    )
    return owner ? { id: Id, service: owner.service } : []
  })
  for (const { id, service } of replicas.slice(0, MAX_INSPECTED_REPLICAS)) {
    const [server] = (await inspectIfExists(engine.docker, id))?.HostConfig.Dns ?? []
    if (server === undefined || !containerAddresses(router).includes(server)) continue
    const helper = { image: node.Image, NetworkMode: `container:${id}` }
    const { reply } = await probeInHelper(engine, helper, { type: 'lookup', name: service, server })
    return { value: { service, reply } }
  }
  return { problem: 'no replica is ready on a Compose network there' }
}
