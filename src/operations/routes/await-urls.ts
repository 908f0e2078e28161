// The last step of `up`: a URL counts only once the proxies have confirmed it.

import type { HostClient } from '../../connect/api/host-client.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { CommandError } from '../../lib/command-error.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { pause } from '../../lib/time.ts'
import { INGRESS_PROJECT } from '../../spec/ingress/system-project.ts'
import type { CertificateView, IngressView, ProxyView, UrlView } from '../../views/ingress-view.ts'
import { formatList, formatUtc } from '../../views/text/format.ts'
import { describeProxy, formatCertificate, formatOrderFailure } from '../../views/text/url-texts.ts'
import type { OperationContext } from '../context.ts'

export const URL_LIMITS = {
  proxiesMs: 120_000,
  failedProxyMs: 10_000,
  certificatesMs: 30_000,
  intervalMs: 250,
}

/** The user may just have freed its port, which a host tries every 30 s. */
const EARLIER_FAILURE_MS = 45_000

/** `before` is from before this `up`. `waitTimeoutS` is 0 for the default. */
export const chooseLimits = (
  before: IngressView | undefined,
  waitTimeoutS = 0,
): typeof URL_LIMITS => ({
  ...URL_LIMITS,
  ...(before?.proxies.some(hasFailed) && { failedProxyMs: EARLIER_FAILURE_MS }),
  ...(waitTimeoutS > 0 && { proxiesMs: waitTimeoutS * 1000 }),
})

type UrlRequest = {
  host: Pick<HostClient, 'hosts'>
  project: string
  services: readonly string[]
  limits: typeof URL_LIMITS
}

type WaitContext = Pick<OperationContext, 'err' | 'signal' | 'engine'>

/** Resolves to the URLs of the services. Throws CommandError if a live host does not serve them. */
export const awaitUrls = async (
  request: UrlRequest,
  context: WaitContext,
): Promise<readonly UrlView[]> => {
  const { project, limits } = request
  const loaded = await poll(request, context, createProxyCheck(project, limits))
  if (!loaded) return []
  const last = findAwaited(loaded)
    ? await poll(
        request,
        context,
        (ingress, ms) => ms < limits.certificatesMs && findAwaited(ingress),
      )
    : loaded
  if (!last || last.urls.length === 0) return []
  const failed = last.proxies.filter(hasFailed)
  if (failed.length > 0) throw toProxyError(project, failed)
  assertNotTaken(last.urls)
  for (const warning of listUrlWarnings(last, commandPrefix(context))) warn(context.err, warning)
  return last.urls
}

/** Says what is still awaited. */
type Check = (ingress: IngressView, elapsedMs: number) => string | false

/** Undefined once the cluster has no route. */
const poll = async (
  { host, project, services, limits }: UrlRequest,
  { err, signal }: WaitContext,
  check: Check,
): Promise<IngressView | undefined> => {
  const [progress, start] = [createProgress(err), performance.now()]
  try {
    for (let shown = ''; ; await pause(limits.intervalMs, signal)) {
      signal.throwIfAborted()
      const { ingress } = await host.hosts()
      if (!ingress) return undefined
      const urls = ingress.urls.filter(
        (url) => url.project === project && services.includes(url.service),
      )
      const awaited = check({ ...ingress, urls }, performance.now() - start)
      if (!awaited) return { ...ingress, urls }
      if (awaited !== shown) progress.update(`waiting for ${awaited}`)
      shown = awaited
    }
  } finally {
    progress.done()
  }
}

const hasFailed = ({ state }: ProxyView): boolean => state === 'failed'

const isLive = ({ state }: ProxyView): boolean => state !== 'unreachable'

const listNames = (items: readonly { name: string }[]): string =>
  formatList([...new Set(items.map(({ name }) => name))], 3)

/** Each new certificate outdates all proxies, so it is enough that each has been current once. */
const createProxyCheck = (project: string, limits: UrlRequest['limits']): Check => {
  const confirmed = new Set<string>()
  let failedAtMs: number | undefined
  return ({ proxies }, elapsedMs) => {
    for (const { host, state } of proxies) if (state === 'current') confirmed.add(host)
    const pending = proxies.filter((proxy) => isLive(proxy) && !confirmed.has(proxy.host))
    if (pending.length === 0 && confirmed.size > 0) return false
    const failed = pending.filter(hasFailed)
    if (failed.length > 0) {
      failedAtMs ??= elapsedMs
      if (elapsedMs - failedAtMs >= limits.failedProxyMs) throw toProxyError(project, failed)
    }
    const awaited = pending.length > 0 ? pending : proxies
    if (elapsedMs >= limits.proxiesMs) throw toProxyError(project, awaited)
    return `the proxy on ${listNames(awaited)}`
  }
}

/** A first certificate, or that of a repeated order, has to be issued and then loaded. So has the end of a guard. */
const findAwaited = ({ urls, proxies }: IngressView): string | false => {
  const pending = urls.filter(
    ({ certificate }) =>
      certificate?.state === 'pending' || certificate?.failure?.retry === 'running',
  )
  if (pending.length > 0) return `the certificate of ${listNames(pending)}`
  const guarded = urls.filter((url) => url.earlier_guard)
  if (guarded.length > 0) return `the end of the earlier guard of ${listNames(guarded)}`
  const behind = proxies.filter((proxy) => isLive(proxy) && proxy.state !== 'current')
  return behind.length > 0 && `the proxy on ${listNames(behind)}`
}

const toProxyError = (project: string, proxies: readonly ProxyView[]): CommandError =>
  new CommandError(
    'failed',
    [
      `${project} runs, but its routes are not in effect on every host`,
      ...proxies.map(describeProxy),
    ].join('\n'),
    {
      hint: [
        { text: 'the hosts keep trying; see', command: 'serfnode ingress' },
        { text: 'and', command: `serfnode logs ${INGRESS_PROJECT}` },
      ],
    },
  )

/** Two `up`s on different hosts can both be accepted. */
const assertNotTaken = (urls: readonly UrlView[]): void => {
  const lines = urls.flatMap(({ url, service, taken_by }) =>
    taken_by ? `${service} does not get ${url}: ${taken_by} had it first` : [],
  )
  if (lines.length === 0) return
  throw new CommandError('conflict', lines.join('\n'), {
    hint: [{ text: 'remove the URL from one of the two services, then', command: 'serfnode up' }],
  })
}

const listUrlWarnings = ({ urls, proxies }: IngressView, prefix: string): Set<string> =>
  new Set([
    ...proxies.filter(({ state }) => state !== 'current').map(describeProxy),
    ...urls.flatMap(({ url, earlier_guard }) =>
      earlier_guard
        ? `${url} keeps its earlier guard until the last replica of that release is gone; see: ${prefix} ps`
        : [],
    ),
    ...urls.flatMap(({ name, certificate }) => {
      if (!certificate || (certificate.state === 'valid' && !certificate.failure)) return []
      const failure = describeOrder(certificate, prefix)
      return `${name}: ${formatCertificate(certificate)}; ${failure}`
    }),
  ])

/** A failure from before this `up` is not its result. */
const describeOrder = (certificate: CertificateView, prefix: string) => {
  const { failure } = certificate
  const see = `see: ${prefix} ingress`
  if (!failure) return see
  if (!failure.retry) return formatOrderFailure(certificate, prefix)
  if (failure.retry === 'running') return `a new order is under way; ${see}`
  return `no new order before ${formatUtc(failure.next_attempt)}, to stay within the authority's limits; the hosts make it by themselves; for the earlier failure, ${see}`
}
