// Keeps the system project deployed and this host's proxy configured, and reports what it has loaded.

import type { FileToWrite } from '../../drivers/docker/api/archive.ts'
import { toServiceKey } from '../../lib/replica-key.ts'
import { RESYNC_MS } from '../../lib/time.ts'
import { PROXY_BUNDLE } from '../../network/ingress/proxy-command.ts'
import type { ProxyInput } from '../../network/ingress/proxy-input.ts'
import { listRefused, renderProxyBundle } from '../../network/ingress/render-bundle.ts'
import type { ObservedReplicas } from '../../runtime/replicas/observed-replicas.ts'
import { computeProxyDigest } from '../../scheduler/ingress/proxy-digest.ts'
import { getRecord, updateRecord } from '../../scheduler/records/define-record.ts'
import { proxyReportCodec } from '../../scheduler/records/kinds.ts'
import { findRouteTargets } from '../../scheduler/state.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import { isLocalName } from '../../spec/ingress/routes.ts'
import { PROXY_SERVICE } from '../../spec/ingress/system-project.ts'
import { advanceSystemProject } from '../ingress/advance-system-project.ts'
import { listHiddenRanges, planProxyInput } from '../ingress/plan-proxy.ts'
import { createProxyLoader } from '../ingress/proxy-loader.ts'
import type { PolicyContext } from './policy-context.ts'

type IngressContext = Pick<
  PolicyContext,
  'self' | 'table' | 'state' | 'ingressExports' | 'deliverFile' | 'now' | 'wake'
>

type RenderedProxy = {
  key: string
  digest: string
  bundle: string
  thumbprint: string | undefined
  problem: string | undefined
  heldUntil: number | undefined
}

/** A local certificate follows its route within moments. Waiting for it saves a reload. */
const LOCAL_CERTIFICATE_WAIT_MS = 1_000

export const createHostIngress = (context: IngressContext) => {
  const { self, table, state, ingressExports } = context
  const load = createProxyLoader(context)
  let wasBlocked = false
  let rendered: RenderedProxy | undefined

  /** Renders after a change, and once a minute, because the choice of certificates depends on the time. */
  const render = (view: ClusterView): RenderedProxy => {
    const digest = computeProxyDigest(table, view)
    const [addresses, hairpins] = [ingressExports.addresses(), ingressExports.hairpins()]
    const hostAddresses = ingressExports.hostAddresses()
    const minute = Math.floor(context.now() / RESYNC_MS)
    const key = JSON.stringify([
      digest,
      addresses,
      hairpins,
      hostAddresses,
      listHiddenRanges(view),
      minute,
    ])
    if (rendered?.key === key) return rendered
    const { input, problem = listRefused(input)[0] } = planProxyInput(table, view, addresses)
    rendered = {
      key,
      digest,
      bundle: renderProxyBundle({ ...input, hairpins, hostAddresses }),
      thumbprint: input.thumbprint,
      problem,
      heldUntil: lacksLocalCertificate(input)
        ? (rendered?.heldUntil ?? context.now() + LOCAL_CERTIFICATE_WAIT_MS)
        : undefined,
    }
    return rendered
  }

  /** The proxy goes on with what it has loaded before. */
  const reportFailure = (view: ClusterView, problem: string): void => {
    const { thumbprint } = getRecord(table, proxyReportCodec, self) ?? {}
    const digest = computeProxyDigest(table, view)
    updateRecord(table, proxyReportCodec, self, { digest, thumbprint, problem })
  }

  const update = (view: ClusterView): number => {
    const project = advanceSystemProject(table, view)
    const hasRoutes = findRouteTargets(view.state).size > 0
    if (project.problem) reportFailure(view, project.problem)
    else if (!hasRoutes || wasBlocked) updateRecord(table, proxyReportCodec, self, undefined)
    wasBlocked = project.problem !== undefined
    if (!hasRoutes) rendered = undefined
    const container = hasRoutes && findReadyProxy(state.observed)
    if (!container) return Infinity
    const { digest, bundle, thumbprint, problem, heldUntil = -Infinity } = render(view)
    const holdMs = heldUntil - context.now()
    if (holdMs > 0) return holdMs
    const outcome = load(container, bundle)
    if (project.isCurrent && outcome.problem) reportFailure(view, outcome.problem)
    else if (project.isCurrent && outcome.isLoaded && ingressExports.isApplied())
      updateRecord(table, proxyReportCodec, self, { digest, thumbprint, problem })
    return outcome.retryInMs ?? Infinity
  }

  return {
    update,
    /** What the proxy's container gets before each start. */
    startFiles: (): FileToWrite[] => {
      const { path, ...ownership } = PROXY_BUNDLE
      return state.view
        ? [{ ...ownership, name: path.slice(1), content: render(state.view).bundle }]
        : []
    },
  }
}

const lacksLocalCertificate = ({ routes, certificates, settings }: ProxyInput): boolean =>
  !settings.acmeDirectory &&
  routes.some(
    ({ scheme, name }) => scheme === 'https' && isLocalName(name) && !certificates.has(name),
  )

/** Not a container that is being replaced: it may be of an image that reads another format. */
const findReadyProxy = (observed: ObservedReplicas | undefined) => {
  const replica = observed?.rollout.replicas.find(
    ({ project, service, intent }) =>
      intent === 'run' && toServiceKey(project, service) === PROXY_SERVICE,
  )
  const { isReady, container } = (replica && observed?.replicas.get(replica.id)) ?? {}
  return isReady ? container : undefined
}
