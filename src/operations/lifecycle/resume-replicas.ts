// `up` starts again what was at rest before it. Storing an unchanged spec does not do that.

import type { HostClient } from '../../connect/api/host-client.ts'
import type { Progress } from '../../lib/terminal/progress.ts'
import { isJob, type ServiceSpec } from '../../spec/service/service-spec.ts'
import { isFinalState, type TaskStatus } from '../../spec/task/status.ts'
import type { ServiceView } from '../../views/service-view.ts'
import type { OperationContext } from '../context.ts'
import { assertNoProblems, openReplicaControl } from './replica-control.ts'
import { startReplicas } from './start-replicas.ts'

type Specs = Readonly<Record<string, ServiceSpec>>

/**
 * Whether `up` must start a replica. What has exited since `before` did so during this `up`, and
 * has had its run. A job gets a new run from the scheduler instead.
 */
export const needsResume = (
  { name, state, since }: TaskStatus,
  spec: ServiceSpec | undefined,
  before: readonly TaskStatus[],
): boolean => {
  if (!spec || isJob(spec)) return false
  const isUnchanged = before.some((old) => old.name === name && old.since === since)
  return state === 'stopped' || ((isFinalState(state) || state === 'backoff') && isUnchanged)
}

/**
 * Call this before the specs are sent, and the function that it returns when the project has
 * settled. That one resolves to whether it has started anything.
 */
export const prepareResume = async (
  project: string,
  specs: Specs,
  { current }: { current: readonly ServiceView[] | undefined },
  { host, progress, context }: { host: HostClient; progress: Progress; context: OperationContext },
): Promise<(settled: readonly ServiceView[]) => Promise<boolean>> => {
  const before = (current ?? (await host.services()))
    .filter((service) => service.project === project)
    .flatMap(({ replicas }) => replicas)
  const isDue = (service: string, status: TaskStatus | undefined): boolean =>
    status !== undefined && needsResume(status, specs[service], before)

  return async (settled) => {
    if (!settled.some(({ name, replicas }) => replicas.some((each) => isDue(name, each))))
      return false
    const control = await openReplicaControl(host, context)
    const targets = (await control.targets({ project })).filter(({ service, view }) =>
      isDue(service, view?.status),
    )
    const problems = await startReplicas(control, targets, {
      afterDependencies: true,
      onStarting: ({ service }) => progress.update(`${service}: starting`),
    })
    progress.done()
    // The state of the project explains the others better, with the lines that they logged.
    assertNoProblems(problems.filter(({ isInStatus }) => !isInStatus))
    return true
  }
}
