import { DEFAULT_GRACE_S } from '../../runtime/remove-container.ts'
import type { ReplicaView } from '../../scheduler/placement-view.ts'
import { CliError } from '../cli-error.ts'
import type { HostClient } from '../hosts/host-client.ts'
import type { ReplicaContainer } from './replicas.ts'

const READY_TIMEOUT_MS = 120_000

const stopOptions = async ({
  docker,
  containerId,
}: ReplicaContainer): Promise<{ timeoutS: number }> => {
  const { Config } = await docker.inspectContainer(containerId)
  return { timeoutS: Config.StopTimeout ?? DEFAULT_GRACE_S }
}

/** As with `docker stop`, they stay stopped until they are started manually. */
export const stopReplicas = async (replicas: readonly ReplicaContainer[]): Promise<void> => {
  await Promise.all(
    replicas.map(async (replica) =>
      replica.docker.stopContainer(replica.containerId, await stopOptions(replica)),
    ),
  )
}

/** Resolves once the hosts have observed the start. */
export const startReplicas = async (
  host: HostClient,
  replicas: readonly ReplicaContainer[],
): Promise<void> => {
  await Promise.all(replicas.map(({ docker, containerId }) => docker.startContainer(containerId)))
  for (const replica of replicas)
    await waitForReplica(host, replica, ({ status }) => status?.state !== 'stopped')
}

/** Restarts one replica at a time, so that the others keep serving. */
export const restartReplicas = async (
  host: HostClient,
  replicas: readonly ReplicaContainer[],
): Promise<void> => {
  for (const replica of replicas) {
    await replica.docker.restartContainer(replica.containerId, await stopOptions(replica))
    await waitForReplica(host, replica, ({ ready }) => ready)
  }
}

const waitForReplica = async (
  host: HostClient,
  { container, project, service, number }: ReplicaContainer,
  condition: (replica: ReplicaView) => boolean,
): Promise<void> => {
  const deadline = performance.now() + READY_TIMEOUT_MS
  for (
    let placement = await host.hosts();
    ;
    placement = await host.hosts({ watch: placement.index })
  ) {
    const views = placement.replicas.filter(
      (replica) =>
        replica.project === project && replica.service === service && replica.number === number,
    )
    if (views.every(condition)) return
    if (performance.now() < deadline && views.every(({ status }) => status?.state !== 'failed'))
      continue
    throw new CliError('failed', `${container} was started and is not ready`, {
      hint: `see why with: serfnode logs ${container}`,
    })
  }
}
