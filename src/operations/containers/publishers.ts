// The ports of a container as Compose reports them, including those that the host holds for it.

import type { ServiceView } from '../../views/service-view.ts'
import type { ProjectContainer } from './project-containers.ts'

/** A port that is only exposed has no URL, and the published port 0. */
export type Publisher = { URL: string; TargetPort: number; PublishedPort: number; Protocol: string }

type ProxiedService = Pick<ServiceView, 'project' | 'name' | 'open_at'>
type PortOwner = Pick<ProjectContainer, 'project' | 'service' | 'isUp' | 'isOneOff'> & {
  summary: Pick<ProjectContainer['summary'], 'Ports'>
}

/** The ports at which this host forwards to the container's service. */
export const proxiedPublishers = (
  { project, service, isUp, isOneOff }: PortOwner,
  services: readonly ProxiedService[],
): Publisher[] => {
  const view = services.find((other) => other.project === project && other.name === service)
  return (view && isUp && !isOneOff ? view.open_at : []).map(({ port, at, protocol = 'tcp' }) => {
    const colon = at.lastIndexOf(':')
    return {
      URL: colon < 0 ? '0.0.0.0' : at.slice(0, colon),
      TargetPort: port,
      PublishedPort: Number(at.slice(colon + 1)),
      Protocol: protocol,
    }
  })
}

/** The host's ports and the container's own, by container port. */
export const listPublishers = (
  container: PortOwner,
  services: readonly ProxiedService[],
): Publisher[] => {
  const proxied = proxiedPublishers(container, services)
  const own = container.summary.Ports.map(({ IP = '', PrivatePort, PublicPort = 0, Type }) => ({
    URL: IP,
    TargetPort: PrivatePort,
    PublishedPort: PublicPort,
    Protocol: Type,
  }))
  // A replica behind a forwarder also has a port on the loopback, which is not the user's.
  const kept = own.filter(
    (port) =>
      !proxied.some((other) => isSameTarget(port, other)) ||
      proxied.some((other) => isSameMapping(port, other)),
  )
  const added = proxied.filter((port) => !kept.some((other) => isSameMapping(port, other)))
  return [...added, ...kept].sort(
    (a, b) => a.TargetPort - b.TargetPort || Number(isIpv6(a)) - Number(isIpv6(b)),
  )
}

const isSameTarget = (a: Publisher, b: Publisher): boolean =>
  a.TargetPort === b.TargetPort && a.Protocol === b.Protocol

const isSameMapping = (a: Publisher, b: Publisher): boolean =>
  isSameTarget(a, b) && a.PublishedPort === b.PublishedPort

const isIpv6 = ({ URL }: Publisher): boolean => URL.includes(':')

/** `0.0.0.0`, or `[::]`. */
export const publisherAddress = (publisher: Publisher): string =>
  isIpv6(publisher) ? `[${publisher.URL}]` : publisher.URL

const continues = (last: Publisher, next: Publisher): boolean =>
  next.URL === last.URL &&
  next.Protocol === last.Protocol &&
  next.TargetPort === last.TargetPort + 1 &&
  [last, next].every((port) => port.PublishedPort === (port.URL ? port.TargetPort : 0))

/** `90/tcp, 0.0.0.0:8080->80/tcp, 0.0.0.0:9000-9002->9000-9002/tcp`. */
export const formatPublishers = (publishers: readonly Publisher[]): string => {
  const ranges: { first: Publisher; last: Publisher }[] = []
  for (const publisher of publishers) {
    const range = ranges.find(({ last }) => continues(last, publisher))
    if (range) range.last = publisher
    else ranges.push({ first: publisher, last: publisher })
  }
  return ranges
    .map(({ first, last }) => {
      const span = (key: 'TargetPort' | 'PublishedPort'): string =>
        first === last ? `${first[key]}` : `${first[key]}-${last[key]}`
      const outside = first.URL ? `${publisherAddress(first)}:${span('PublishedPort')}->` : ''
      return `${outside}${span('TargetPort')}/${first.Protocol}`
    })
    .join(', ')
}
