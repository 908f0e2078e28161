import { DEFAULT_GRACE_S } from '../../runtime/remove-container.ts'
import type { ReplicaView } from '../../scheduler/placement-view.ts'
import { CliError } from '../cli-error.ts'
import type { HostClient } from '../hosts/host-client.ts'
import type { ReplicaContainer } from './replicas.ts'

const READY_MS = 120_000

const graceOf = async ({
  docker,
  containerId,
}: ReplicaContainer): Promise<{ timeoutS: number }> => {
  const { Config } = await docker.inspectContainer(containerId)
  return { timeoutS: Config.StopTimeout ?? DEFAULT_GRACE_S }
}

/** As with `docker stop`: they stay stopped until somebody starts them. */
export const stopReplicas = async (replicas: readonly ReplicaContainer[]): Promise<void> => {
  await Promise.all(
    replicas.map(async (one) => one.docker.stopContainer(one.containerId, await graceOf(one))),
  )
}

/** Resolves when the hosts have seen it. */
export const startReplicas = async (
  host: HostClient,
  replicas: readonly ReplicaContainer[],
): Promise<void> => {
  await Promise.all(replicas.map(({ docker, containerId }) => docker.startContainer(containerId)))
  for (const one of replicas) await until(host, one, ({ status }) => status?.state !== 'stopped')
}

/** One after the other, so that the others take the connections meanwhile. */
export const restartReplicas = async (
  host: HostClient,
  replicas: readonly ReplicaContainer[],
): Promise<void> => {
  for (const one of replicas) {
    await one.docker.restartContainer(one.containerId, await graceOf(one))
    await until(host, one, ({ ready }) => ready)
  }
}

const until = async (
  host: HostClient,
  { container, project, service, number }: ReplicaContainer,
  is: (one: ReplicaView) => boolean,
): Promise<void> => {
  const end = performance.now() + READY_MS
  for (let now = await host.hosts(); ; now = await host.hosts({ watch: now.index })) {
    const own = now.replicas.filter(
      (one) => one.project === project && one.service === service && one.number === number,
    )
    if (own.every(is)) return
    if (performance.now() < end && own.every(({ status }) => status?.state !== 'failed')) continue
    throw new CliError('failed', `${container} was started and is not ready`, {
      hint: `see why with: serfnode logs ${container}`,
    })
  }
}
