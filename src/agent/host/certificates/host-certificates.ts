import { AcmeError } from '../../../drivers/acme/errors.ts'
import type { PolicyContext } from '../../../host/policies/policy-context.ts'
import { describeError } from '../../../lib/errors.ts'
import { formatReason } from '../../../lib/steps.ts'
import {
  type CertificateOrder,
  createCertifier,
  type WindowQuery,
} from '../../../policies/certificates/certifier.ts'
import { listProxies } from '../../../scheduler/ingress/proxies.ts'
import { readIngressSettings } from '../../../scheduler/ingress/settings.ts'
import { hostName } from '../../../scheduler/state.ts'
import type { ClusterView } from '../../../scheduler/view.ts'
import { explainFailure } from './explain-failure.ts'

export const createHostCertificates = (context: PolicyContext) => {
  const { self, table, catalog, secret, wake, log, signal } = context
  const advance = createCertifier(table, self, secret)
  let view: ClusterView

  const explain = async (name: string, error: unknown) => {
    const { findTargets } = await import('../../../drivers/acme/targets.ts')
    const isValidation = error instanceof AcmeError && error.code === 'validation'
    const addresses = isValidation ? await findTargets(name, error) : undefined
    const { members } = catalog.snapshot()
    const hosts = listProxies(table, view).map((proxy) => ({
      ...proxy,
      address: members.find(({ id }) => id === view.state.hosts.get(proxy.host)?.member)?.addr,
      labels: view.state.hostSpecs.get(proxy.host)?.labels,
    }))
    const [orderer, settings] = [hostName(view.state, self), readIngressSettings(table)]
    return explainFailure(error, { name, orderer, addresses, hosts, settings })
  }

  const issue = async (order: CertificateOrder) => {
    // The back-off must be on disk before the authority can count an attempt.
    await table.save().catch(() => {
      // The host reports a full disk by itself, and that must not let a certificate expire.
    })
    return (await import('./acme-issuer.ts')).issueByAcme(order, context)
  }

  const runOrder = async (order: CertificateOrder): Promise<void> => {
    const facts = { domain: order.name, method: order.method }
    log.info(facts, 'ordering a certificate')
    const result = await issue(order).catch((error: unknown) => explain(order.name, error))
    if (signal.aborted) return
    if ('reason' in result)
      log.warn({ ...facts, error: formatReason(result) }, 'could not get a certificate')
    else
      log.info({ ...facts, expires: new Date(result.notAfter).toISOString() }, 'got a certificate')
    order.finish(result)
    wake()
  }

  const runQuery = async ({ certificate, finish }: WindowQuery): Promise<void> => {
    const { queryRenewalWindow } = await import('./acme-issuer.ts')
    const window = await queryRenewalWindow(certificate, context).catch(
      (error: unknown): undefined => {
        log.info(
          { domain: certificate.name, error: describeError(error) },
          'could not ask when to renew a certificate',
        )
      },
    )
    if (signal.aborted) return
    finish(window)
    wake()
  }

  return {
    update: (latest: ClusterView): number => {
      view = latest
      const { orders, query, waitMs } = advance(view, listProxies(table, view), context.now())
      for (const order of orders) void runOrder(order)
      if (query) void runQuery(query)
      return waitMs
    },
  }
}
