// Runs the policies after each pass of the scheduler, while its view matches the table. Each is
// loaded when a project first uses it.

import type { ApiBody } from '../../api/schema/components.ts'
import { describeError } from '../../lib/errors.ts'
import { RESYNC_MS } from '../../lib/time.ts'
import { readAlertSettings } from '../../policies/alerts/alert-settings.ts'
import { proxyReportCodec } from '../../scheduler/records/kinds.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import { PROXY_SERVICE } from '../../spec/ingress/system-project.ts'
import type { HostPolicy, PolicyContext } from './policy-context.ts'

/** Certificates outlast their routes, and are removed when they expire. */
const CERTIFICATE_KEYS = /^(?:route|certificate|certificate-failure|acme-account)\//
const RECORDS_WITH_KEYS = /^(?:route|certificate|acme-\w+|local-authority|retired-key)\//

type PolicyLoader<Policy> = () => Promise<(context: PolicyContext) => Policy>

/** They connect to authorities, so the agent supplies them. */
export type AcmePolicies = {
  certificates: PolicyLoader<HostPolicy>
  keyReplacement: PolicyLoader<
    HostPolicy & { describe(view: ClusterView): ApiBody<'IngressKeys'>['ingress'] }
  >
}

export const createHostPolicies = (context: PolicyContext, acme: AcmePolicies) => {
  const { table, log } = context
  const active = new Set<HostPolicy>()

  const onDemand = <Policy extends HostPolicy>(load: PolicyLoader<Policy>) => {
    let loading: Promise<Policy> | undefined
    return (): Promise<Policy> => {
      loading ??= load().then((create) => {
        const policy = create(context)
        active.add(policy)
        context.wake()
        return policy
      })
      return loading
    }
  }
  const schedules = onDemand(async () => (await import('./host-schedules.ts')).createHostSchedules)
  const autoscaling = onDemand(
    async () => (await import('./host-autoscaling.ts')).createHostAutoscaling,
  )
  const alerts = onDemand(async () => (await import('./host-alerts.ts')).createHostAlerts)
  const ingress = onDemand(async () => (await import('./host-ingress.ts')).createHostIngress)
  const floating = onDemand(async () => (await import('./host-floating.ts')).createHostFloating)
  const custody = onDemand(async () => (await import('./host-custody.ts')).createHostCustody)
  const certificates = onDemand(acme.certificates)
  const keyReplacement = onDemand(acme.keyReplacement)
  const mayHaveExposedKeys = (): boolean =>
    context.secret().wasReplaced && table.records().some(({ key }) => RECORDS_WITH_KEYS.test(key))
  const describeKeys = async (view: ClusterView) => ({
    cluster: context.secret().wasReplaced ? context.secret().id : undefined,
    ingress: mayHaveExposedKeys() ? (await keyReplacement()).describe(view) : undefined,
  })

  /** A fault in one policy must not stop the scheduler, or the others. */
  const updateOne = (policy: HostPolicy, view: ClusterView): number => {
    try {
      return policy.update(view)
    } catch (error) {
      log.error({ error: describeError(error) }, 'could not apply a policy')
      return RESYNC_MS
    }
  }

  const update: HostPolicy['update'] = (view) => {
    for (const { spec } of view.state.services.values()) {
      if (spec.schedule) void schedules()
      if (spec.autoscale) void autoscaling()
      if (spec.system && spec.host.NetworkMode === 'host') void floating()
      if (spec.standby) void custody()
    }
    if (view.state.custody.hosts.size + view.state.custody.conversions.size > 0) void custody()
    const hasProxy =
      view.state.services.has(PROXY_SERVICE) || table.get(proxyReportCodec.key(view.self))?.value
    if (view.state.routes?.size || hasProxy) void ingress()
    if (readAlertSettings(table, view.state).length > 0) void alerts()
    if (table.records().some(({ key }) => CERTIFICATE_KEYS.test(key))) void certificates()
    if (mayHaveExposedKeys()) void keyReplacement()
    return Math.min(...[...active].map((policy) => updateOne(policy, view)))
  }

  return { update, describeKeys, schedules, autoscaling, alerts, custody, ingress }
}

export type HostPolicies = ReturnType<typeof createHostPolicies>
