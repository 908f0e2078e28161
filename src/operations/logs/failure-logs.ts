// The logs of the containers that made a release fail, wherever they ran.
import { createHostClient, type HostClient } from '../../connect/api/host-client.ts'
import { toHostEngines } from '../../connect/engine/cluster-engines.ts'
import { deadlineSignal, untilAborted } from '../../lib/time.ts'
import type { ServiceView } from '../../views/service-view.ts'
import { createPreviousLogReader, type HostedLog, toLogHost } from './previous-logs.ts'

const TAIL_LINES = 10
const TIMEOUT_MS = 15_000

/** At most one for each service. Never rejects: the failure is reported with or without them. */
export const readFailureLogs = async (
  failed: readonly ServiceView[],
  { docker, id, signal: outer }: HostClient,
): Promise<HostedLog[]> => {
  const signal = deadlineSignal(TIMEOUT_MS, outer)
  const found: HostedLog[] = []
  const read = async (): Promise<void> => {
    const node = createHostClient(docker, id, signal)
    const readings = toHostEngines(node, await node.hosts()).map(async (engine) => {
      const reader = createPreviousLogReader([toLogHost(engine, signal)], () => {})
      for (const { project, name } of failed)
        found.push(...(await reader.query({ project, service: name, tail: TAIL_LINES })))
    })
    await Promise.all(readings)
  }
  await Promise.race([read().catch(() => {}), untilAborted(signal)])
  return failed.flatMap((service) => chooseFailureLog(service, found) ?? [])
}

/** Of the version that failed: its latest release, a container that failed, and the newest. */
export const chooseFailureLog = (
  { name, trouble }: Pick<ServiceView, 'name' | 'trouble'>,
  logs: readonly HostedLog[],
): HostedLog | undefined =>
  logs
    .filter(({ service, version }) => service === name && version === trouble?.version)
    .sort(
      (a, b) =>
        (a.release ?? 0) - (b.release ?? 0) ||
        Number(a.failed) - Number(b.failed) ||
        Date.parse(a.created) - Date.parse(b.created),
    )
    .at(-1)
