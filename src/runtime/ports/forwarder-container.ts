// A port forwarder is a container that has ports of the host and forwards them, in the kernel, to a service.
// Docker restarts it, so it needs no node. It has no labels of Compose, so no tool takes it for a
// service.

import * as v from 'valibot'
import type { ContainerCreate, ContainerSummary } from '../../drivers/docker/container-types.ts'
import { forwardingHelperConfig } from '../../drivers/docker/helpers/helper-config.ts'
import { stableHash } from '../../lib/hash.ts'
import { IntegerSchema, parseJsonAs } from '../../lib/json-schemas.ts'
import { fixedPort } from '../../spec/service/host-ports.ts'
import { PublishedPortSchema } from '../../spec/service/networking.ts'
import { LABEL } from '../labels.ts'
import { REPLICA_NETWORK } from '../replicas/replica-network.ts'
import { containerPort, toPortBindings } from './port-bindings.ts'
import { expandRun } from './port-runs.ts'

/** Selects the forwarders of an engine. */
export const FORWARDER_LABEL = `${LABEL.helper}=ports`

/** A new image replaces no forwarder. Raise this when they must be replaced, which cuts connections. */
export const FORWARDER_REVISION = 2

const ForwarderSchema = v.object({
  /** `PROJECT/SERVICE`. */
  service: v.string(),
  run: v.object({
    ...PublishedPortSchema.entries,
    count: v.pipe(IntegerSchema, v.minValue(1), v.maxValue(65_535)),
  }),
  /** The service's link address. */
  link: v.string(),
  /** The router's address on the network `serfnode`. */
  router: v.string(),
  revision: IntegerSchema,
})

export type PortForwarder = v.InferOutput<typeof ForwarderSchema>

export type ObservedForwarder = PortForwarder & { container: ContainerSummary }

export const forwarderName = (forwarder: PortForwarder): string => {
  const { published, target } = forwarder.run
  return `serfnode-port-${fixedPort(published) ?? target}-${stableHash(forwarder).slice(0, 6)}`
}

export const forwarderContainer = (forwarder: PortForwarder, image: string): ContainerCreate => {
  const { run, link, router } = forwarder
  const ports = expandRun(run)
  const targets = run.count > 1 ? `${run.target}-${run.target + run.count - 1}` : `${run.target}`
  return forwardingHelperConfig({
    Image: image,
    Entrypoint: ['/usr/lib/serfnode/hold-ports'],
    Cmd: [router, link, run.protocol, targets],
    Labels: { [LABEL.helper]: 'ports', [LABEL.ports]: JSON.stringify(forwarder) },
    ExposedPorts: Object.fromEntries(ports.map((port) => [containerPort(port), {}])),
    StopSignal: 'SIGKILL',
    HostConfig: {
      NetworkMode: REPLICA_NETWORK,
      PortBindings: toPortBindings(ports),
      RestartPolicy: { Name: 'always' },
    },
  })
}

export const findForwarders = (containers: readonly ContainerSummary[]): ObservedForwarder[] =>
  containers.flatMap((container) => {
    if (container.Labels[LABEL.helper] !== 'ports') return []
    const forwarder = parseJsonAs(ForwarderSchema, container.Labels[LABEL.ports])
    return forwarder ? { ...forwarder, container } : []
  })

export const isRunning = ({ container }: ObservedForwarder): boolean =>
  container.State === 'running'
