import {
  type ResourceAction,
  type ResourceChange,
  reportChange,
} from '../../lib/terminal/resource-change.ts'
import type { OperationContext } from '../context.ts'
import { isAtRest, type ReplicaTarget } from './replica-target.ts'

export const toContainerChange = (
  action: ResourceAction,
  { container }: Pick<ReplicaTarget, 'container'>,
): ResourceChange => ({ kind: 'Container', name: container, action })

/** Prints `Container shop-web-1 Stopped` on stderr, as Compose does. */
export const reportAs =
  (action: ResourceAction, { err }: Pick<OperationContext, 'err'>) =>
  (target: ReplicaTarget): void => {
    const isUnchanged = action === 'stop' && isAtRest(target)
    reportChange(err, toContainerChange(action, target), isUnchanged ? ['Done'] : undefined)
  }
