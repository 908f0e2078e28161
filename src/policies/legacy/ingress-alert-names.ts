// Up to 1.1.0, for running hosts. Such a host would send the all-clear for a problem of ingress, which
// it cannot see, so the record of that alert has a name that it does not look for.
import { isIngressFaultId } from '../../views/diagnosis/ingress-faults.ts'

/** Follows the receiver's id in the name of an `alert/` record. */
export const toReceiverSuffix = (problemId: string): string =>
  isIngressFaultId(problemId) ? '.ingress' : ''
