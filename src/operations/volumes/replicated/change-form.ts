// Turns a plain volume into the first of its copies, and a copy back into a plain volume. No file is
// copied. Each step can be repeated, so the next `up` finishes what a killed one has left.

import { randomUUID } from 'node:crypto'
import { inspectVolumeIfExists } from '../../../drivers/docker/inspect.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { pause } from '../../../lib/time.ts'
import { LABEL } from '../../../runtime/labels.ts'
import {
  assertRenamable,
  inUseError,
  listVolumeUsers,
  RENAME,
  removeWithHelpers,
  requirePlainVolume,
  runAmongVolumes,
} from '../../../runtime/volumes/copies/copy-volumes.ts'
import {
  copiesVolume,
  copyService,
  mountedPath,
  mountService,
} from '../../../spec/service/replicated-volumes.ts'
import type { ServiceSpec, Specs } from '../../../spec/service/service-spec.ts'
import { removeServices, type ServiceDeps } from '../../down/remove-services.ts'
import { readPreview } from '../../project/read-preview.ts'
import { PROJECT_LABEL, VOLUME_LABEL } from '../archives/plan-restore.ts'
import { forgetVolumes } from '../forget-volumes.ts'
import { type HostAccess, openHostAccess, type VolumeCluster } from '../host-access.ts'
import type { FormChange } from './plan-replication.ts'
import { refuseLocalDatabase } from './refuse-local-database.ts'
import { refuseUnfitHost } from './refuse-unfit-host.ts'
import { prepareRelease } from './release-copy.ts'
import { sendKeeperImage } from './send-keeper-image.ts'

type Adoption = FormChange & { type: 'adopt' }

/** How long a host may take to report a new volume. */
const REPORT_MS = 120_000

/** `specs` are those that are deployed next. */
export const changeForms = async (
  project: string,
  changes: readonly FormChange[],
  specs: Specs,
  deps: ServiceDeps,
): Promise<void> => {
  const cluster = { local: deps.host, placement: await deps.host.hosts() }
  // What can refuse does so while the services still run.
  const finishers = []
  for (const change of changes) {
    if (change.type === 'adopt')
      finishers.push(await prepareAdoption(project, change, specs, cluster, deps))
    if (change.type === 'remount') await checkRemount(project, change, specs, cluster, deps)
    if (change.type === 'release')
      finishers.push(await prepareRelease(project, change, specs, cluster, deps))
  }
  const removed = [...new Set(changes.flatMap((change) => change.removed))]
  await removeServices(
    project,
    removed,
    deps,
    'no data is lost; to start the services again, repeat the command',
  )
  for (const finish of finishers) await finish()
}

const isShared = (volume: string, specs: Specs): boolean =>
  Object.values(specs).some(({ replicated }) =>
    replicated?.some((each) => each.volume === volume && each.is_shared),
  )

const checkRemount = async (
  project: string,
  { key, volume }: FormChange,
  specs: Specs,
  cluster: VolumeCluster,
  { context }: ServiceDeps,
): Promise<void> => {
  const { host } =
    cluster.placement.replicas.find(
      (each) => each.project === project && each.service === mountService(key) && each.ready,
    ) ?? {}
  if (host === undefined || !isShared(volume, specs)) return
  const entry = `${mountedPath(volume)}/`
  await refuseLocalDatabase(await openHostAccess(cluster, host), { volume, entry }, context.signal)
}

const prepareAdoption = async (
  project: string,
  { key, volume, host, removed }: Adoption,
  specs: Specs,
  cluster: VolumeCluster,
  { progress, context }: ServiceDeps,
): Promise<() => Promise<void>> => {
  const first = `${copiesVolume(volume)}.1`
  const findHolders = async (): Promise<readonly string[]> => {
    const preview = await readPreview({ host: cluster.local, cluster: cluster.placement }, project)
    return preview?.volume_hosts?.find(({ name }) => name === first)?.hosts ?? []
  }
  const hosts = await Promise.all(
    cluster.placement.hosts.map(({ id }) => openHostAccess(cluster, id)),
  )
  const used = hosts.filter((_, at) => cluster.placement.hosts[at]?.state === 'up')
  await Promise.all(used.map((each) => refuseUnfitHost(each, volume, context.signal)))
  // An interrupted command has left the first copy, or a plain volume that no host has reported yet.
  const findOn = async (name: string) => {
    for (const each of hosts) if (await inspectVolumeIfExists(each.docker, name)) return each
    return undefined
  }
  const users = Object.values(specs).filter(({ replicated }) =>
    replicated?.some((each) => each.volume === volume),
  )
  const access =
    (host === undefined ? undefined : await openHostAccess(cluster, host)) ??
    (await findOn(first)) ??
    (await findOn(volume)) ??
    (await seedVolume(volume, users, hosts))
  const { docker } = access
  const plain =
    (await inspectVolumeIfExists(docker, volume)) && (await requirePlainVolume(access, volume))
  // Then the folder of the plain volume may have been renamed already.
  const isBegun = (await inspectVolumeIfExists(docker, first)) !== undefined
  if (plain && !isBegun) await assertRenamable(access, [plain])
  if (plain && !isBegun && removed.length > 0 && isShared(volume, specs))
    await refuseLocalDatabase(access, { volume, entry: volume }, context.signal)
  const foreign = (await listVolumeUsers(docker, [volume])).find(
    ({ Labels }) => !Labels[LABEL.replica],
  )
  if (foreign) throw inUseError(foreign, access.name)
  if (!plain && !isBegun)
    throw new CommandError('conflict', `volume ${volume} is gone from ${access.name}`)
  const keeper = specs[copyService(key)]
  if (keeper) await sendKeeperImage(keeper, volume, used, { progress, context })

  return async () => {
    progress.update(`making ${volume} on ${access.name} its first copy`)
    const labels = { [PROJECT_LABEL]: project, [VOLUME_LABEL]: copiesVolume(key) }
    await docker.createVolume(first, { labels, survivesPrune: true })
    if (plain) {
      await runAmongVolumes(access, plain, {
        script: RENAME,
        args: [`${volume}/_data`, `${first}/_data/plain`],
      })
      await removeWithHelpers(docker, volume)
    }
    await forgetVolumes(cluster.local, ({ name }) => name === volume)
    // Otherwise the first member could start on another host, with an empty volume of that name.
    for (
      const endsAt = performance.now() + REPORT_MS;
      (await findHolders()).length === 0;
      await pause(250, context.signal)
    )
      if (performance.now() > endsAt)
        throw new CommandError('failed', `${access.name} has not reported ${first}`, {
          hint: 'repeat the command',
        })
  }
}

/** The engine gives a new volume the files, the owner and the mode that the image has at its place. */
const seedVolume = async (
  volume: string,
  users: readonly ServiceSpec[],
  hosts: readonly HostAccess[],
): Promise<HostAccess> => {
  for (const access of hosts) {
    const { docker } = access
    const images = await Promise.all(users.map(({ image_id }) => docker.inspectImage(image_id)))
    if (!images[0]) continue
    for (const { image_id, host } of users.filter((_, at) => images[at])) {
      const { Id } = await docker.createContainer(`serfnode-seed-${randomUUID()}`, {
        Image: image_id,
        Entrypoint: ['true'],
        Labels: { [LABEL.helper]: 'seed' },
        HostConfig: {
          NetworkMode: 'none',
          Mounts: (host.Mounts ?? []).filter(({ Source }) => Source === volume),
        },
      })
      await docker.removeContainer(Id, { volumes: true })
    }
    return access
  }
  throw new CommandError(
    'failed',
    `no host has the image ${users[0]?.image}, which fills the new volume ${volume}`,
  )
}
