import type { HostClient } from '../../connect/api/host-client.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { Progress } from '../../lib/terminal/progress.ts'
import type { OperationContext } from '../context.ts'
import { followProject } from '../project/follow-project.ts'
import { stopProjectServices } from './stop-services.ts'

export type ServiceDeps = { host: HostClient; progress: Progress; context: OperationContext }

/** `timeoutS` replaces the grace period of the containers. */
export type RemovalDeps = ServiceDeps & { timeoutS?: number | undefined }

/** Removes the services `names`, or all of the project, from all hosts, and waits for that only. */
export const removeServices = async (
  project: string,
  names: readonly string[] | undefined,
  { host, progress, context, timeoutS }: RemovalDeps,
  afterInterrupt?: string,
): Promise<void> => {
  if (names?.length === 0) return
  if (timeoutS !== undefined)
    await stopProjectServices(project, names ?? [], { timeoutS, skipsCopies: true }, context)
  const path = `/v1/projects/${encodeURIComponent(project)}/down` as const
  const selectedStates = async function* () {
    for await (const state of host.follow(path, undefined, { only: names?.join() })) {
      const services = state.services.filter(({ name }) => names?.includes(name) ?? true)
      yield { ...state, services }
      // Other services of the project may never settle.
      if (names && services.length === 0) return
    }
  }
  const [remaining] = await followProject(selectedStates(), progress, context, afterInterrupt)
  if (!remaining) return
  const reason = remaining.trouble?.reason ?? 'it was started again'
  throw new CommandError('failed', `${remaining.name} has not stopped: ${reason}`, {
    steps: remaining.trouble?.steps,
  })
}
