// A host's part in the cluster's images. It keeps their names in line with the deployments, tags
// those that a rollback may need, removes those that were fetched, built or pulled for a release and
// are no longer needed, and serves images and logins to other hosts. It works only when a deployment has
// changed, a container that held an image is gone, or the grace period of an image has ended.

import { isDeepStrictEqual } from 'node:util'
import type { ImagesApi } from '../../../api/server/images-api.ts'
import type { Catalog } from '../../../cluster/catalog/catalog.ts'
import type { Member } from '../../../cluster/catalog/member.ts'
import type { Table } from '../../../cluster/store/table.ts'
import type { Docker } from '../../../drivers/docker/client.ts'
import { omitLayers } from '../../../drivers/docker/transfer/omit-layers.ts'
import { createSerialQueue } from '../../../lib/async.ts'
import { describeError } from '../../../lib/errors.ts'
import type { Logger } from '../../../lib/log.ts'
import { monotonicNow } from '../../../lib/time.ts'
import { fetchImage } from '../../../runtime/images/fetch-image.ts'
import { findImage } from '../../../runtime/images/find-image.ts'
import { openImageNames } from '../../../runtime/images/image-names.ts'
import { addReleaseTags, removeReleaseTags } from '../../../runtime/images/keep-release-images.ts'
import { type NeededImages, OWNED_GRACE_MS } from '../../../runtime/images/owned-image-notes.ts'
import { openOwnedImages } from '../../../runtime/images/owned-images.ts'
import { createGrace, createRemovalGrace } from '../../../runtime/images/removal-grace.ts'
import { type RetainedImages, removeFetchedImages } from '../../../runtime/images/remove-fetched.ts'
import { type RetainedCopies, removeUnneededCopies } from '../../../runtime/mounts/remove-copies.ts'
import type { SuperviseReplicasOptions } from '../../../runtime/replicas/supervise-options.ts'
import {
  type DeployedImage,
  findDeployedImages,
  readServiceImages,
} from '../../../scheduler/images/deployed-images.ts'
import { isImageCleanupOn } from '../../../scheduler/images/image-cleanup.ts'
import {
  findNeededImages,
  findRetainedCopies,
  findRetainedImages,
} from '../../../scheduler/images/retained-images.ts'
import { type ClusterView, isSyncing } from '../../../scheduler/view.ts'
import {
  type ImageIdentity,
  normalizeImageName,
  toImageIdentity,
} from '../../../spec/service/image-identity.ts'
import type { PeerChannel } from '../../cluster/peer-channel.ts'
import { IMAGE_NAMES_FILE, OWNED_IMAGES_FILE } from '../../node/paths.ts'
import { requestArchive, requestLogin } from './image-peers.ts'
import { createLentLogins } from './lent-logins.ts'

type HostImagesOptions = {
  docker: Docker
  table: Table
  catalog: Catalog
  channel: Pick<PeerChannel, 'get' | 'fetch'>
  /** A client for the engine of each other host that is up. */
  remoteEngines(view: ClusterView): { id: string; name: string; docker: Docker }[]
  log: Logger
}

type ImagePlan = {
  deployed: DeployedImage[]
  retained: RetainedImages
  releases: ImageIdentity[]
  copies: RetainedCopies
  needed: NeededImages
  isCleanupOn: boolean
}

export const openHostImages = async (options: HostImagesOptions) => {
  const { docker, table, catalog, channel, log } = options
  const names = await openImageNames({ docker, file: IMAGE_NAMES_FILE, now: Date.now })
  const onRemoved = ({ Id }: { Id: string }): void =>
    log.info({}, `removed image ${Id}, which is no longer needed`)
  const owned = await openOwnedImages({
    docker,
    file: OWNED_IMAGES_FILE,
    now: Date.now,
    isEnabled: () => isImageCleanupOn(table),
    onRemoved,
  })
  const logins = createLentLogins()
  const spare = createRemovalGrace(monotonicNow)
  const spareCopies = createGrace(monotonicNow)
  const enqueue = createSerialQueue()
  let view: ClusterView | undefined
  let planned: { index: string; plan: ImagePlan } | undefined
  /** What the last removal left undone may work out once a container is gone, or on the next change. */
  let isRemovalPending = false
  let containerIds: readonly string[] = []
  let retryTimer: NodeJS.Timeout | undefined

  const otherHosts = () => (view ? options.remoteEngines(view) : [])
  const findMember = (hostId: string): Member | undefined =>
    catalog.snapshot().members.find(({ id }) => id === view?.state.hosts.get(hostId)?.member)

  const followNames = async (): Promise<void> => planned && names.follow(planned.plan.deployed)

  const tagging = { docker, retag: names.retag }
  const tagReleases = async (): Promise<void> =>
    planned && addReleaseTags(planned.plan.releases, tagging)

  const removeUnneeded = async (): Promise<void> => {
    // Without any project, the records may have been lost.
    if (!view || !planned || view.state.projects.size === 0) return
    isRemovalPending = true
    // One list serves both, because each inspects an image again before it changes it.
    const images = await docker.listImages()
    const listed = { ...docker, listImages: async () => images }
    await removeReleaseTags(planned.plan.releases, { ...tagging, docker: listed })
    const hosts = { docker: listed, self: view.self, others: otherHosts() }
    const isImageLeft = await removeFetchedImages(planned.plan.retained, {
      ...hosts,
      isOwnName: names.isOwn,
      spare,
      onRemoved,
    })
    const isCopyLeft = await removeUnneededCopies(planned.plan.copies, {
      ...hosts,
      spare: spareCopies,
    })
    const { isAnyInUse, retryAt } = await owned.removeUnneeded(planned.plan.needed)
    isRemovalPending = isImageLeft || isCopyLeft || isAnyInUse
    clearTimeout(retryTimer)
    if (Number.isFinite(retryAt)) {
      const delayMs = Math.min(retryAt - Date.now(), OWNED_GRACE_MS)
      retryTimer = setTimeout(removeInBackground, delayMs).unref()
    }
  }

  const inBackground = (what: string, work: () => Promise<void>): Promise<void> =>
    enqueue(work).catch((error) => log.warn({ error: describeError(error) }, `could not ${what}`))
  const removeInBackground = (): void => void inBackground('remove unused images', removeUnneeded)

  const fetching: SuperviseReplicasOptions['fetching'] = {
    remoteEngines: () =>
      otherHosts().map((host) => ({
        ...host,
        savePart: async (id, omission, signal) => {
          const member = findMember(host.id)
          if (!member) throw new Error(`${host.name} is not up`)
          return requestArchive(channel, member, { ...omission, id }, signal)
        },
      })),
    findLogin: async (digest, signal) => {
      const members = otherHosts().flatMap(({ id }) => findMember(id) ?? [])
      return logins.find(digest) ?? requestLogin(channel, members, digest, signal)
    },
    fetchCopy: async (hash, control) => {
      const { fetchCopy } = await import('../../../runtime/mounts/transfer-copy.ts')
      await fetchCopy(hash, { docker, remoteEngines: otherHosts, ...control })
    },
    onFetched: (identity) =>
      inBackground(`name image ${identity.image}`, async () => {
        if (!planned) return
        await followNames()
        await names.nameFetched(identity)
      }),
  }

  const resolve: ImagesApi['resolve'] = async (requested) => {
    owned.spare(requested)
    await followNames()
    const wanted = new Set(requested.map(normalizeImageName))
    const deployed = (planned?.plan.deployed ?? []).filter(({ image }) =>
      wanted.has(normalizeImageName(image)),
    )
    const released = new Set(planned?.plan.releases.map(({ image_id }) => image_id))
    // The caller may build under these names next, so a tag that was lost or failed is set again.
    await addReleaseTags(
      deployed.filter(({ image_id }) => released.has(image_id)),
      tagging,
    )
    const images = deployed.map(async (image) => ({
      ...toImageIdentity(image),
      is_single_arch: image.is_single_arch,
      host: image.host,
      is_overridden: await names.isOverridden(image.image),
    }))
    const hosts = [...(view?.state.hosts.values() ?? [])]
    return {
      architectures: [...new Set(hosts.map(({ arch }) => arch))].sort(),
      images: await Promise.all(images),
    }
  }

  const api: ImagesApi = {
    resolve: (requested) => enqueue(() => resolve(requested)),
    noteObtained: (images) => enqueue(() => owned.add(images)).finally(removeInBackground),
    fetch: async (identity, signal) => {
      if (await findImage(docker, identity)) return
      await fetchImage(identity, { ...fetching, docker, onProgress: () => {}, signal })
    },
    lendLogins: (lent) => {
      for (const { digest, login } of lent) logins.lend(digest, login)
    },
    findLentLogin: logins.find,
    saveImage: async (id, omission, signal) => {
      const image = await docker.inspectImage(id)
      if (!image) return undefined
      return omitLayers(await docker.saveImages([image.Id], signal), image.RootFS.Layers, omission)
    },
  }

  return {
    api,
    fetching,
    /** Call it after each pass of the scheduler. */
    update: (next: ClusterView): void => {
      view = next
      if (isSyncing(next) || planned?.index === table.index()) return
      const records = readServiceImages(table.records())
      const plan = {
        deployed: [...findDeployedImages(records, next.state.services).values()],
        ...findRetainedImages(next.state, records),
        copies: findRetainedCopies(next.state),
        needed: findNeededImages(next.state, records),
        isCleanupOn: isImageCleanupOn(table),
      }
      const previous = planned?.plan
      planned = { index: table.index(), plan }
      if (!isDeepStrictEqual(plan.deployed, previous?.deployed))
        void inBackground('update the names of images', followNames)
      if (isDeepStrictEqual({ ...plan, deployed: [] }, { ...previous, deployed: [] })) return
      void inBackground('tag the images of releases', tagReleases)
      removeInBackground()
    },
    /** Call it with the ids of the replicas' containers, whenever they are observed. */
    onContainers: (ids: readonly string[]): void => {
      if (isRemovalPending && containerIds.some((id) => !ids.includes(id))) removeInBackground()
      containerIds = ids
    },
  }
}
