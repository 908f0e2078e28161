// Makes a plain volume of one copy. It is imported like an archive, so all hosts learn where the data is.

import { posix } from 'node:path'
import { inspectVolumeIfExists } from '../../../drivers/docker/inspect.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { toServiceKey } from '../../../lib/replica-key.ts'
import { runAttachedHelper } from '../../../runtime/attached-helper.ts'
import {
  createCopyVolume,
  removeWithHelpers,
  requirePlainVolume,
} from '../../../runtime/volumes/copies/copy-volumes.ts'
import { toVolumeAccess } from '../../../runtime/volumes/copies/workspace.ts'
import type { Specs } from '../../../spec/service/service-spec.ts'
import { copyName } from '../../../spec/service/volume-copies.ts'
import type { ServiceDeps } from '../../down/remove-services.ts'
import { leaseCopies } from '../archives/archive-host.ts'
import { openImportTarget } from '../archives/import-target.ts'
import { PROJECT_LABEL, VOLUME_LABEL } from '../archives/plan-restore.ts'
import { followTransfer } from '../follow-transfer.ts'
import { openHostAccess, type VolumeCluster } from '../host-access.ts'
import type { FormChange, StoredCopy } from './plan-replication.ts'
import { retireCopies } from './retire-copies.ts'

const IMAGE_LABEL = 'serfnode.replicates-volumes'

const openCopy = async (copy: StoredCopy, cluster: VolumeCluster, signal: AbortSignal) => {
  const access = await openHostAccess(cluster, copy.host)
  if (!(await inspectVolumeIfExists(access.docker, copy.name))) return []
  const { Mountpoint } = await requirePlainVolume(access, copy.name)
  const [image] = await access.docker.listImages({ labels: [IMAGE_LABEL] })
  if (!image)
    throw new CommandError(
      'conflict',
      `${access.name} no longer has the image that reads ${copy.name}`,
      {
        hint: 'run up once with x-serfnode.replicated, and then without',
      },
    )
  const run = async (...args: string[]): Promise<string> => {
    const command = ['env', `STORE=/volumes/${copy.name}/_data`, 'volume-release', ...args]
    const mount = {
      Type: 'bind',
      Source: posix.join(Mountpoint, '../..'),
      Target: '/volumes',
    } as const
    const host = { ...toVolumeAccess({}), Mounts: [mount] }
    const spec = { purpose: 'release', image: image.Id, command, host }
    return (await runAttachedHelper(access.docker, spec, signal)).trim()
  }
  return [{ ...copy, access, run }]
}

/** Call the result when the services have ended. */
export const prepareRelease = async (
  project: string,
  { key, volume, copies }: FormChange & { type: 'release' },
  specs: Specs,
  cluster: VolumeCluster,
  { progress, context }: ServiceDeps,
): Promise<() => Promise<void>> => {
  const users = Object.entries(specs).filter(([, { placement }]) =>
    placement.volumes.includes(volume),
  )
  const names = users.map(([name]) => name)
  const labels = { [PROJECT_LABEL]: project, [VOLUME_LABEL]: key }
  const imported = [
    { name: volume, source: volume, service: toServiceKey(project, names[0] ?? key), labels },
  ]
  const constraints = users.flatMap(([, { placement }]) => placement.constraints)
  const ranked = await Promise.all(
    copies.map(async (copy) => {
      const isThere = (each: { host?: string | undefined; project: string; service: string }) =>
        each.host === copy.host && each.project === project && names.includes(each.service)
      const { volumes = [], replicas } = cluster.placement
      const fits = await openImportTarget(cluster, copy.host, imported, constraints).then(
        Boolean,
        () => false,
      )
      // The users will have to run there, also with their other volumes and folders.
      const isHome = replicas.some(
        (each) => isThere(each) && specs[each.service]?.placement.has_folder,
      )
      return { copy, rank: 2 * Number(isHome || volumes.some(isThere)) + Number(fits) }
    }),
  )
  const preferred = ranked.sort((a, b) => b.rank - a.rank)
  const opened = (
    await Promise.all(preferred.map(({ copy }) => openCopy(copy, cluster, context.signal)))
  ).flat()
  const [only, second] = opened
  const isBare =
    only && !second && JSON.parse(await only.run('status', `${only.number}`)).phase === 'empty'
  // An `up` was killed before it moved the files.
  if (isBare && (await inspectVolumeIfExists(only.access.docker, volume)))
    return () => retireCopies(cluster, opened, [volume])
  const choose = async () => {
    const statuses = await Promise.all(opened.map(({ run, number }) => run('status', `${number}`)))
    const chosen = Number(await opened[0]?.run('choose', ...statuses))
    const copy = opened.find(({ number }) => number === chosen)
    if (copy) return copy
    throw new CommandError(
      'conflict',
      `no copy of ${volume} has all its files, so it stays replicated`,
      {
        hint: 'keep x-serfnode.replicated and three hosts, run up, and wait until a copy is whole',
      },
    )
  }
  await openImportTarget(cluster, (await choose()).host, imported)

  return async () => {
    const copy = await choose()
    const { access } = copy
    progress.update(`making a plain volume of ${copy.name} on ${access.name}`)
    const target = await openImportTarget(cluster, copy.host, imported)
    const ended = new AbortController()
    try {
      leaseCopies(access, target.id, ended.signal)
      const incoming = await createCopyVolume(
        access.docker,
        copyName(volume, 'incoming', target.id),
        labels,
      )
      await copy.run('link', `/volumes/${incoming.Name}/_data`)
      await target.submit()
      progress.done()
      await followTransfer(cluster.local, target.id, { ...context, out: context.err })
    } finally {
      ended.abort()
    }
    // Its files are those of the plain volume now. It goes last, so that a repeated command chooses it again.
    await retireCopies(
      cluster,
      opened.filter((each) => each !== copy),
    )
    await removeWithHelpers(access.docker, copy.name)
    await retireCopies(cluster, [], [volume])
  }
}
