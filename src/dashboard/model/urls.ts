import { isProblem, type StatusLevel } from '../../history/timeline.ts'
import type { IngressView, UrlView } from '../../views/ingress-view.ts'
import type { ReplicaView } from '../../views/placement-view.ts'
import type { ServiceView } from '../../views/service-view.ts'
import { formatList } from '../../views/text/format.ts'
import {
  describeOrderFailure,
  formatCertificate,
  formatUrlNote,
} from '../../views/text/url-texts.ts'
import type { DashboardUrl } from '../protocol.ts'

const MAX_HOSTS = 5
/** The text comes from a member. A wildcard is no link either. */
const LINK = /^https?:\/\/[a-z\d.-]+(:\d+)?(\/[\w.~@/-]*)?$/

export const listServiceUrls = (
  ingress: IngressView | undefined,
  { project, name }: ServiceView,
  replicas: readonly ReplicaView[],
): DashboardUrl[] | undefined => {
  const own = ingress?.urls.filter((url) => url.project === project && url.service === name)
  if (!own?.length) return undefined
  const urls = own.map(toDashboardUrl).sort(byFailure)
  const isServed = replicas.some(({ ready, predecessor }) => ready || predecessor)
  return isServed ? urls : withUrlProblem(urls, 'down', 'no replica is ready to answer')
}

/** A proxy and a certificate do not make a site work. */
export const withUrlProblem = (
  urls: readonly DashboardUrl[],
  level: 'down' | 'warn',
  reason: string,
): DashboardUrl[] =>
  urls.map((url) =>
    url.level === 'down' ? url : { ...url, level, details: `${reason} · ${url.details}` },
  )

const byFailure = (a: DashboardUrl, b: DashboardUrl): number =>
  Number(isProblem(b)) - Number(isProblem(a))

const toDashboardUrl = (view: UrlView): DashboardUrl => {
  const { url, hosts, certificate } = view
  const details = [
    hosts.length > 0 ? `served by ${formatList(hosts, MAX_HOSTS)}` : 'no host has confirmed it',
    certificate && formatCertificate(certificate),
    formatUrlNote(view, describeOrderFailure),
  ]
  return {
    url,
    isLink: LINK.test(url),
    level: toLevel(view),
    details: details.filter(Boolean).join(' · '),
  }
}

const toLevel = ({ hosts, taken_by, certificate }: UrlView): StatusLevel => {
  const { state, failure } = certificate ?? {}
  if (taken_by || state === 'failed' || state === 'expired') return 'down'
  if (failure || state === 'expiring') return 'warn'
  return hosts.length > 0 ? 'ok' : 'busy'
}
