import type { ContainerSummary } from '../../../src/drivers/docker/container-types.ts'
import type { DesiredPorts } from '../../../src/runtime/ports/desired-ports.ts'
import {
  FORWARDER_REVISION,
  forwarderContainer,
  forwarderName,
  type PortForwarder,
} from '../../../src/runtime/ports/forwarder-container.ts'
import { expandRun } from '../../../src/runtime/ports/port-runs.ts'
import type { PublishedPort } from '../../../src/spec/service/networking.ts'
import { listed } from '../networks/fixtures.ts'

export const ROUTER = '172.18.127.255'

export const port = (
  published: number,
  target = published,
  changes: Partial<PublishedPort> = {},
): PublishedPort => ({ published: String(published), target, protocol: 'tcp', ...changes })

export const range = (first: number, count: number): PublishedPort[] =>
  expandRun({ ...port(first), count })

export const desired = (changes: Partial<DesiredPorts> = {}): DesiredPorts => ({
  service: 'shop/web',
  version: 'v1',
  ports: [port(8080, 80)],
  link: '240.77.0.1',
  owner: 'forwarders',
  ownPorts: [],
  backends: [],
  hasAlternative: false,
  ...changes,
})

export const forwarder = (first: PublishedPort, count = 1): PortForwarder => ({
  service: 'shop/web',
  run: { ...first, count },
  link: '240.77.0.1',
  router: ROUTER,
  revision: FORWARDER_REVISION,
})

/** The forwarder's container, as the engine lists it. */
export const running = (of: PortForwarder): ContainerSummary => ({
  ...listed(forwarderName(of), forwarderContainer(of, 'image').Labels ?? {}),
  Ports: expandRun(of.run).flatMap(({ address, published, target, protocol }) =>
    (address ? [address] : ['0.0.0.0', '::']).map((IP) => ({
      IP,
      PublicPort: Number(published),
      PrivatePort: target,
      Type: protocol,
    })),
  ),
})
