import { connectAcme } from '../../../drivers/acme/client.ts'
import { AcmeError } from '../../../drivers/acme/errors.ts'
import { retireKey } from '../../../drivers/acme/retire-key.ts'
import type { PolicyContext } from '../../../host/policies/policy-context.ts'
import { describeError } from '../../../lib/errors.ts'
import {
  listPendingSteps,
  listUserSecrets,
} from '../../../policies/key-replacement/describe-key-replacement.ts'
import {
  type AuthorityRequest,
  createKeyReplacer,
} from '../../../policies/key-replacement/key-replacer.ts'
import { planKeyReplacement } from '../../../policies/key-replacement/plan-key-replacement.ts'
import { rankActingHosts } from '../../../policies/rank-acting-hosts.ts'
import { CLUSTER_RECORD } from '../../../scheduler/ingress/certificate-records.ts'
import { listProxies } from '../../../scheduler/ingress/proxies.ts'
import { readRoutes, readStoredRoutes } from '../../../scheduler/ingress/routes.ts'
import { getRecord } from '../../../scheduler/records/define-record.ts'
import { acmeAccountCodec } from '../../../scheduler/records/kinds.ts'
import type { ClusterView } from '../../../scheduler/view.ts'
import { toConnection } from './acme-issuer.ts'

/** RFC 5280, 5.3.1. */
const KEY_COMPROMISE = 1

export const createHostKeyReplacement = (
  context: Pick<PolicyContext, 'self' | 'table' | 'secret' | 'now' | 'wake' | 'log' | 'signal'>,
) => {
  const { self, table, secret, now, wake, log, signal } = context
  const { advance, finish, findFailure } = createKeyReplacer(table)
  let isBusy = false

  const toInput = (view: ClusterView) => ({
    routes: readRoutes(table, view.state),
    proxies: listProxies(table, view),
    secret: secret(),
  })

  const send = async (request: AuthorityRequest): Promise<void> => {
    const newKey = getRecord(table, acmeAccountCodec, CLUSTER_RECORD)?.key
    // The new key or certificate must outlast a power cut before the old one is given up.
    await table.save()
    const client = await connectAcme(toConnection(request.directory, context))
    if (request.type === 'revoke') await client.revoke(request, KEY_COMPROMISE)
    else await retireKey(client, request.key, newKey)
  }

  /** Stops at the first failure, since the authority may have asked for a pause. */
  const sendAll = async (requests: readonly AuthorityRequest[]): Promise<void> => {
    for (const request of requests) {
      const failure = await send(request).then(() => undefined, toFailure)
      if (signal.aborted) return
      finish(request, failure, now())
      const what = request.type === 'revoke' ? `certificate of ${request.name}` : 'account key'
      if (failure) return log.warn({ error: failure.reason }, `could not revoke the old ${what}`)
      log.info({}, `revoked the old ${what}`)
    }
  }

  return {
    update: (view: ClusterView): number => {
      const rank = rankActingHosts(view).indexOf(self)
      const { requests, waitMs } = advance(toInput(view), rank, now())
      if (isBusy || requests.length === 0) return waitMs
      isBusy = true
      void sendAll(requests).finally(() => {
        isBusy = false
        wake()
      })
      return waitMs
    },
    describe: (view: ClusterView) => {
      const input = toInput(view)
      return {
        pending: listPendingSteps(planKeyReplacement(table, input), findFailure),
        unreachable: input.proxies.flatMap(({ name, state }) =>
          state === 'unreachable' ? name : [],
        ),
        ...listUserSecrets(table, readStoredRoutes(table, view.state)),
      }
    },
  }
}

const toFailure = (error: unknown) => ({
  reason: describeError(error),
  retryAfterMs: error instanceof AcmeError ? error.facts.retryAfterMs : undefined,
})
