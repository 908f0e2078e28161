import { printable } from '../../lib/terminal/printable.ts'
import type { OperationContext } from '../context.ts'
import type { ReplicaTarget } from './replica-target.ts'

/** Prints `Container shop-web-1 Stopped` on stderr, as Compose does. */
export const reportAs =
  (state: string, { err }: Pick<OperationContext, 'err'>) =>
  ({ container }: ReplicaTarget): void => {
    if (!err.hidesProgress) err.line(printable(` Container ${container} ${state}`))
  }
