import type { GitState } from '../../scheduler/releases/release.ts'
import type { OperationContext } from '../context.ts'

/** The field by which a request tells the history who made it. */
export const describeCaller = ({ env }: Pick<OperationContext, 'env'>): { user?: string } => {
  const user = env['SUDO_USER'] || env['USER'] || env['LOGNAME']
  return user ? { user: user.slice(0, 64) } : {}
}

/** The fields of an `up` that are only for the history. */
export type DeploySource = {
  user?: string
  git?: GitState | undefined
  removed?: readonly string[]
}

export const describeDeploySource = (
  { git, removed }: DeploySource,
  context: Pick<OperationContext, 'env'>,
): DeploySource => ({ ...describeCaller(context), git, ...(removed?.length && { removed }) })
