import type { ReplicaAccess } from '../../../api/server/listener/configure-listeners.ts'
import { deferred } from '../../../lib/async.ts'
import { listApiCallers, tokenDigest } from '../../../runtime/replicas/api-access.ts'
import type { ObservedReplicas } from '../../../runtime/replicas/observed-replicas.ts'

/** The replicas on this host that may call its APIs. */
export const createApiCallers = () => {
  const firstCaller = deferred()
  let services: ReadonlyMap<string, string> = new Map()
  const access: ReplicaAccess = {
    when: firstCaller.promise,
    findCaller: (token) => services.get(tokenDigest(token)),
  }
  return {
    access,
    update: (observed: ObservedReplicas): void => {
      services = listApiCallers(observed)
      if (services.size > 0) firstCaller.resolve()
    },
  }
}

export type ApiCallers = ReturnType<typeof createApiCallers>
