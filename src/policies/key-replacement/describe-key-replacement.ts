// The progress report of a key replacement. Read-only clients see it, so it has no key.
import type { Table } from '../../cluster/store/table.ts'
import { readLocalRoot } from '../../scheduler/ingress/local-authority.ts'
import type { HostProxy } from '../../scheduler/ingress/proxies.ts'
import { readRecords } from '../../scheduler/records/define-record.ts'
import { acmeDnsCodec, certificateCodec, retiredKeyCodec } from '../../scheduler/records/kinds.ts'
import { type Route, routeUrl } from '../../spec/ingress/routes.ts'
import type { ExposedCertificate, KeyReplacementPlan } from './plan-key-replacement.ts'

type PendingStep = { step: string; failure?: string | undefined }

/** Empty only when no exposed key is left, and no live proxy answers for one. */
export const listPendingSteps = (
  plan: KeyReplacementPlan,
  findFailure: (record: string) => string | undefined,
): PendingStep[] => {
  const failedChanges = plan.retiredKeys.filter(({ id }) => findFailure(retiredKeyCodec.key(id)))
  const toStep = ({ id, name, awaits, routed }: ExposedCertificate): PendingStep => {
    if (awaits === 'proxies')
      return waitForProxies(`serve the new certificate of ${name}`, plan.lagging)
    if (!awaits) {
      const failure = findFailure(certificateCodec.key(id))
      return { step: `revoke the old certificate of ${name}`, failure }
    }
    const isBlocked = failedChanges.some(({ directory }) => directory === routed?.issuer)
    const { reason, orderingUntil } = routed?.failure ?? {}
    const lastFailure = orderingUntil === undefined ? reason : undefined
    const failure = isBlocked ? 'the key of the account must change first' : lastFailure
    return { step: `get a new certificate for ${name}`, failure }
  }
  const { withOldThumbprint: answering } = plan
  const steps = [
    plan.hasExposedAuthority ? [{ step: 'replace the local authority' }] : [],
    plan.exposedAccount ? [{ step: 'create a new key for the ACME account' }] : [],
    answering.length > 0
      ? [waitForProxies('stop answering for the old account key', answering)]
      : [],
    plan.retiredKeys.map(({ id, directory }) => ({
      step: `change the key of the account at ${toHost(directory)}`,
      failure: findFailure(retiredKeyCodec.key(id)),
    })),
    plan.certificates.map(toStep),
  ].flat()
  return [...new Map(steps.map((each) => [each.step, each])).values()]
}

const waitForProxies = (step: string, proxies: readonly HostProxy[]): PendingStep => ({
  step: `${step} on ${proxies.map(({ name }) => name).join(', ')}`,
  failure: proxies.find(({ state }) => state === 'failed')?.problem,
})

/** The path of a private directory may be a secret. */
const toHost = (url: string): string => (URL.canParse(url) ? new URL(url).host : 'an invalid URL')

/** What a machine that was shut out has had, and only the user can change. */
export const listUserSecrets = (table: Pick<Table, 'records'>, routes: readonly Route[]) => ({
  own_certificates: [...new Set(routes.flatMap((route) => (route.certificate ? route.name : [])))],
  basic_auth: [...new Set(routes.filter(({ users }) => users).map(routeUrl))],
  acme_dns: [...readRecords(table.records(), acmeDnsCodec).keys()],
  has_local_root: readLocalRoot(table) !== undefined,
})
