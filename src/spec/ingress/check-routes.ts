// What `up` and the node both check of a route and its service, apart from all others. Pure.
import { isDeepStrictEqual } from 'node:util'
import { isCidr } from '../../lib/ip.ts'
import { portsOnEveryHost, portsOnOwnHost } from '../service/host-ports.ts'
import { routedAttachments } from '../service/networking.ts'
import { isJob, type ProjectSpec, type ServiceSpec } from '../service/service-spec.ts'
import { findCertificateProblem, parseOwnCertificate } from './own-certificate.ts'
import { listRouteNames } from './route-conflicts.ts'
import { parseRouteUrl } from './route-url.ts'
import { parseRouteUsers } from './route-users.ts'
import { type KeyPair, type Route, routeUrl } from './routes.ts'

const MAX_REDIRECTS = 20
const MAX_RANGES = 200

export type RouteDraft = Omit<Route, 'port'>

/** `key` is that of the Compose file. Routes often share a certificate, which is parsed once. */
export const createRouteCheck = (nowMs: number) => {
  const verdicts = new Map<string, string | undefined>()
  const checkPair = (pair: KeyPair, names: readonly string[]): string | undefined => {
    const id = JSON.stringify(pair)
    if (!verdicts.has(id)) verdicts.set(id, findEncodingProblem(pair))
    return verdicts.get(id) ?? findCertificateProblem(pair, names, nowMs)
  }
  return (route: RouteDraft): { key: string; message: string }[] => {
    const { scheme, users, allow, certificate, hsts } = route
    const lines = users?.map(({ name, hash }) => `${name}:${hash}`)
    return Object.entries({
      url: problemOf(parseRouteUrl(routeUrl(route))),
      redirect_from: findRedirectProblem(route),
      basic_auth: lines && problemOf(parseRouteUsers(lines.join('\n'))),
      allow: allow && findRangeProblem(allow),
      hsts: hsts && scheme === 'http' && 'a URL with http:// cannot have it; remove one of them',
      certificate:
        certificate &&
        (scheme === 'http'
          ? 'a URL with http:// has no certificate; remove one of them'
          : checkPair(certificate, listRouteNames(route))),
    }).flatMap(([key, message]) => (message ? { key, message } : []))
  }
}

const problemOf = (parsed: object): string | undefined =>
  'problem' in parsed ? String(parsed.problem) : undefined

const findEncodingProblem = (pair: KeyPair): string | undefined => {
  const parsed = parseOwnCertificate(`${pair.chain}${pair.key}`)
  if (isDeepStrictEqual(parsed, pair)) return undefined
  return problemOf(parsed) ?? 'expected only the chain, in order, and its key in PKCS #8'
}

const findRedirectProblem = ({ name, redirect_from = [] }: RouteDraft): string | undefined => {
  if (redirect_from.length === 0) return undefined
  if (name.startsWith('*.'))
    return 'a redirect needs one name to lead to; add it to a URL without "*"'
  if (redirect_from.includes(name)) return `${name} would redirect to itself; remove it`
  return redirect_from.length > MAX_REDIRECTS
    ? `expected ${MAX_REDIRECTS} names at most`
    : undefined
}

const findRangeProblem = (ranges: readonly string[]): string | undefined =>
  ranges.length > 0 && ranges.length <= MAX_RANGES && ranges.every((range) => isCidr(range))
    ? undefined
    : `expected 1 to ${MAX_RANGES} ranges such as 192.168.1.0/24`

/** Why the proxy cannot reach the service. `siblings` are those of its project in the same `up`. */
export const findRoutingObstacle = (
  spec: ServiceSpec,
  siblings: ProjectSpec['services'],
): string | undefined => {
  const { networking } = spec
  if (isJob(spec))
    return 'a job cannot have a route, because it does not keep running; remove ingress'
  if (!networking) return 'it has no Compose network, which a route needs; run up for it too'
  const ownerName = networking.namespaces?.network
  if (ownerName !== undefined) {
    const { [ownerName]: owner, ...others } = siblings
    const obstacle = owner && findRoutingObstacle(owner, others)
    return obstacle && `it has the network of ${ownerName}: ${obstacle}`
  }
  if (networking.attachments.length === 0)
    return 'the proxy cannot reach a service with this network_mode; remove that'
  return routedAttachments(networking).some(({ network }) => network.enable_ipv4 !== false)
    ? undefined
    : 'the proxy cannot reach its networks; add one with IPv4 that spans the hosts, such as default'
}

/** The first of these TCP ports that the service publishes. */
export const findPublishedPort = (
  spec: ServiceSpec,
  ports: readonly number[],
): number | undefined =>
  [...portsOnEveryHost(spec), ...portsOnOwnHost(spec)].find(
    ({ port, protocol }) => protocol === 'tcp' && ports.includes(port),
  )?.port

export const MOVE_INGRESS = {
  text: 'or take every site of the cluster off ports 80 and 443, where visitors and certificate authorities expect it',
  command: 'serfnode host set ingress_ports=8080,8443',
}

/** Its further step is `MOVE_INGRESS`. */
export const describeIngressPort = (port: number): string =>
  `ingress has port ${port} while any route exists; publish another`
