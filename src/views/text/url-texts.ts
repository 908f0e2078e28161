import { formatAdvice } from '../../lib/steps.ts'
import type { CertificateView, ProxyView, UrlView } from '../schema/ingress.ts'
import { formatUtc } from './format.ts'

const SOURCES = { own: 'own', local: 'local', acme: 'ACME' } as const

export const isUsable = ({ state }: CertificateView): boolean =>
  state === 'valid' || state === 'expiring'

/** `ACME certificate, valid until 2027-04-01`. */
export const formatCertificate = (certificate: CertificateView): string => {
  const { source, expires } = certificate
  if (!expires) return 'no certificate yet'
  const validity = isUsable(certificate) ? 'valid until' : 'expired on'
  return `${SOURCES[source] ?? source} certificate, ${validity} ${expires.slice(0, 10)}`
}

/** Without its steps. */
export const describeOrderFailure = ({ failure, expires }: CertificateView): string | undefined =>
  failure &&
  `the ${expires ? 'renewal' : 'order'} has failed: ${failure.reason}; next attempt at ${formatUtc(failure.next_attempt)}`

export const formatOrderFailure = (certificate: CertificateView, prefix?: string) => {
  const text = describeOrderFailure(certificate)
  return text && formatAdvice({ text, steps: certificate.failure?.steps }, prefix)
}

/** Where its visitors end up, if not at its service. */
const describeTarget = ({ taken_by, redirects_to }: UrlView): string | undefined =>
  taken_by ? `taken by ${taken_by}` : redirects_to && `redirects to ${redirects_to}`

/** What the states of a URL and its certificate do not say. Empty if nothing. */
export const formatUrlNote = (url: UrlView, describeFailure: typeof describeOrderFailure): string =>
  [describeTarget(url), url.certificate && describeFailure(url.certificate)]
    .filter(Boolean)
    .join('; ')

/** `web  https://shop.test  (local certificate, valid until 2027-04-01)`. */
export const formatUrlLine = (url: UrlView): string => {
  const notes = [
    url.hosts.length === 0 &&
      (!url.certificate || isUsable(url.certificate) ? 'not confirmed' : 'not served'),
    describeTarget(url),
    url.certificate && formatCertificate(url.certificate),
  ].filter(Boolean)
  return `${url.service}  ${url.url}${notes.length > 0 ? `  (${notes.join('; ')})` : ''}`
}

const PROXY_PHRASES: Readonly<Record<ProxyView['state'], string>> = {
  current: 'is current',
  outdated: 'has not loaded the latest changes',
  starting: 'is starting',
  failed: 'has failed',
  unreachable: 'is in an unknown state, because its host does not report',
}

export const describeProxy = ({ name, state, problem }: ProxyView): string =>
  `the proxy on ${name} ${PROXY_PHRASES[state] ?? `is ${state}`}${problem ? `: ${problem}` : ''}`
