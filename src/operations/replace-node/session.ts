import type { Docker } from '../../drivers/docker/client.ts'
import { createProgress, type Progress } from '../../lib/terminal/progress.ts'
import type { OperationContext } from '../context.ts'

export const UPGRADE_TIMEOUT_MS = 120_000

/** What every step of a replacement needs. */
export type NodeSession = Pick<OperationContext, 'err' | 'signal' | 'engine'> & {
  /** The node's engine. */
  docker: Docker
  progress: Progress
  /** How long a node may take to come up. */
  timeoutMs: number
}

export const createNodeSession = (
  docker: Docker,
  timeoutMs: number,
  { err, signal, engine }: Pick<OperationContext, 'err' | 'signal' | 'engine'>,
  progress = createProgress(err),
): NodeSession => ({ docker, timeoutMs, err, signal, engine, progress })
