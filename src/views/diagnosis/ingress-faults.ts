import { groupBy } from '../../lib/group-by.ts'
import { toServiceKey } from '../../lib/replica-key.ts'
import { INGRESS_PROJECT } from '../../spec/ingress/system-project.ts'
import type { ProxyView, UrlView } from '../ingress-view.ts'
import { formatUtc } from '../text/format.ts'
import { describeOrderFailure } from '../text/url-texts.ts'
import { type DiagnosisInput, hostFaultId, joinWords, type LinkedFault } from './problem.ts'

/** Gets all URLs of one service, so that a service with many names has one alert of each kind. */
type UrlRule = (urls: readonly UrlView[]) => Omit<LinkedFault, 'id'> | undefined

export const findIngressFaults = ({ placement: { ingress } }: DiagnosisInput): LinkedFault[] => {
  if (!ingress) return []
  const byService = groupBy(ingress.urls, (url) => toServiceKey(url.project, url.service))
  return [
    ...ingress.proxies.filter(({ state }) => state === 'failed').map(toProxyFault),
    ...[...byService].flatMap(([key, urls]) =>
      [findTakenUrl, findExpiry, findFailedOrder].flatMap((rule) => {
        const [fault, { project, service }] = [rule(urls), urls[0]!]
        return fault ? { ...fault, id: `ingress/${fault.kind}/${key}`, project, service } : []
      }),
    ),
  ]
}

/** A failed proxy explains why the system project lacks a replica. */
export const linkToProxies = (fault: LinkedFault, { placement }: DiagnosisInput): LinkedFault => {
  if (fault.project !== INGRESS_PROJECT) return fault
  const proxies = placement.ingress?.proxies ?? []
  return { ...fault, causes: [...(fault.causes ?? []), ...proxies.map(proxyFaultId)] }
}

/** Hosts without ingress never alert of these. */
export const isIngressFaultId = (id: string): boolean =>
  id.startsWith('ingress/') || id.split('/')[1] === INGRESS_PROJECT

const proxyFaultId = ({ host }: ProxyView): string => `ingress/proxy-failed/${host}`

const toProxyFault = (proxy: ProxyView): LinkedFault => ({
  id: proxyFaultId(proxy),
  kind: 'proxy-failed',
  severity: 'warning',
  host: proxy.host,
  summary: `the proxy on ${proxy.name} has failed`,
  detail: proxy.problem,
  steps: [
    { text: 'correct the cause; the host keeps trying' },
    { text: 'read its log', command: `serfnode logs ${INGRESS_PROJECT}` },
  ],
  causes: [hostFaultId(proxy.host)],
})

const listNames = (urls: readonly UrlView[]): string =>
  joinWords([...new Set(urls.map(({ name }) => name))])

const findTakenUrl: UrlRule = (urls) => {
  const taken = urls.filter(({ taken_by }) => taken_by)
  const [first] = taken
  if (!first) return undefined
  return {
    kind: 'url-taken',
    severity: 'warning',
    summary: `${first.project}/${first.service} has lost ${joinWords(taken.map(({ url }) => url))}`,
    detail: `${first.taken_by} had ${first.url} first, and serves it`,
    steps: [{ text: 'remove the URL from one of the two services, then', command: 'serfnode up' }],
  }
}

const findExpiry: UrlRule = (urls) => {
  const inState = (state: string) => urls.filter(({ certificate }) => certificate?.state === state)
  const isExpired = inState('expired').length > 0
  const affected = inState(isExpired ? 'expired' : 'expiring')
  const { source, expires } = affected[0]?.certificate ?? {}
  if (!expires) return undefined
  return {
    kind: 'certificate-expiring',
    severity: isExpired ? 'critical' : 'warning',
    summary: `the certificate of ${listNames(affected)} ${isExpired ? 'has expired' : 'expires soon'}`,
    detail: `valid until ${formatUtc(expires)}`,
    steps: [
      source === 'own'
        ? { text: 'put a new certificate into its secret, then', command: 'serfnode up' }
        : { text: 'see why it is not renewed', command: 'serfnode ingress' },
    ],
  }
}

const findFailedOrder: UrlRule = (urls) => {
  const failing = urls.filter(({ certificate }) => certificate?.failure)
  const certificate = failing[0]?.certificate
  if (!certificate) return undefined
  return {
    kind: 'certificate-failed',
    severity: 'warning',
    summary: `the certificate of ${listNames(failing)} could not be ${certificate.expires ? 'renewed' : 'issued'}`,
    detail: describeOrderFailure(certificate),
    steps: [
      ...(certificate.failure?.steps ?? []),
      { text: 'correct the cause, such as DNS or a firewall, then', command: 'serfnode up' },
      { text: 'see each name, and its next attempt', command: 'serfnode ingress' },
    ],
  }
}
