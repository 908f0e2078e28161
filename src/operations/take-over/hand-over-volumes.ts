// Passes the volumes of Compose's containers to the replicas, and checks that they arrive.

import type { HostClient } from '../../connect/api/host-client.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { CommandError } from '../../lib/command-error.ts'
import { replicaKey } from '../../lib/replica-key.ts'
import { pollUntil } from '../../lib/time.ts'
import { LABEL } from '../../runtime/labels.ts'
import { toObservedContainer } from '../../runtime/observed-container.ts'
import { HOST_VOLUME_SCOPE } from '../../runtime/replicas/replica-container.ts'
import { markLeftoverVolumes, removeStaleMarkers } from '../../runtime/volumes/leftover-volumes.ts'
import type { Specs } from '../../spec/service/service-spec.ts'
import type { Journal, JournalEntry } from './journal.ts'

/** The node learns of a marker from an event of the engine. */
const MARKER_WAIT = { timeoutMs: 15_000, intervalMs: 250 }

/** A marker draws its replica to this host, and makes it mount the volume. */
export const markVolumes = async (docker: Docker, { containers }: Journal): Promise<void> => {
  for (const entry of containers.filter(({ ownedVolumes }) => ownedVolumes.length > 0)) {
    const container = await inspectIfExists(docker, entry.id)
    const { status, finishedAt } = container
      ? toObservedContainer(container)
      : { status: 'exited' as const, finishedAt: Date.now() }
    const user = { ...entry, status, finishedAt, labels: { [LABEL.replica]: replicaKey(entry) } }
    await markLeftoverVolumes(docker, user, { scope: HOST_VOLUME_SCOPE })
  }
}

export const unmarkVolumes = async (docker: Docker, { containers }: Journal): Promise<void> => {
  const names = containers.flatMap(({ ownedVolumes }) => ownedVolumes.map(({ name }) => name))
  await removeStaleMarkers(docker, await docker.listVolumes(), new Set(names))
}

/** Rejects unless the node would find a host for each replica, and this one for those with volumes. */
export const checkPlacement = async (
  project: string,
  journal: Journal,
  specs: Specs,
  host: HostClient,
): Promise<void> => {
  const preview = () => host.post(`/v1/projects/${project}/preview`, { services: specs })
  const previewIfSettled = async () => {
    const result = await preview()
    return !findSeparated(journal, specs, result.data_elsewhere ?? []) && result
  }
  const { services, data_elsewhere = [] } =
    (await pollUntil(previewIfSettled, { ...MARKER_WAIT, signal: host.signal })) ??
    (await preview())
  assertWithVolumes(journal, specs, data_elsewhere)
  const { name, problem, steps } = services.find((each) => each.problem !== undefined) ?? {}
  if (problem) throw new CommandError('failed', `${name} would not run: ${problem}`, { steps })
}

/** `elsewhere` has the keys of replicas on other hosts. */
export const assertWithVolumes = (
  journal: Journal,
  specs: Specs,
  elsewhere: readonly string[],
): void => {
  const entry = findSeparated(journal, specs, elsewhere)
  if (!entry) return
  const message = `the successor of ${entry.name} is placed on another host, without its volumes`
  throw new CommandError('conflict', message, {
    hint: [
      {
        text: 'that host may have data of an earlier deployment; see',
        command: 'serfnode volume ls',
      },
    ],
  })
}

const findSeparated = ({ containers }: Journal, specs: Specs, elsewhere: readonly string[]) =>
  containers.find((entry) => elsewhere.includes(replicaKey(entry)) && needsThisHost(entry, specs))

const needsThisHost = ({ service, volumes, ownedVolumes }: JournalEntry, specs: Specs): boolean => {
  const placement = specs[service]?.placement
  if (!placement?.has_data) return false
  const hasNamed = !placement.is_global && placement.volumes.some((name) => volumes.includes(name))
  return hasNamed || ownedVolumes.length > 0
}

/** A warning for each volume of Compose's containers that no replica mounts. */
export const describeUnusedVolumes = async (
  docker: Docker,
  { containers }: Journal,
  specs: Specs,
  serfnode: string,
): Promise<string[]> => {
  const replicas = await docker.listContainers({ all: true, labels: [LABEL.replica] })
  const mounted = replicas.flatMap(({ Mounts }) => Mounts.map(({ Name }) => Name))
  return containers.flatMap(({ name, service, number, volumes }) => {
    const isAboveScale = number > (specs[service]?.replicas ?? number)
    const advice = isAboveScale ? `; to use it: ${serfnode} scale ${service}=${number}` : ''
    return volumes
      .filter((volume) => !mounted.includes(volume))
      .map((volume) => `volume ${volume} of ${name} is kept, but no replica mounts it${advice}`)
  })
}
