// What an image's name means in the cluster: the image that `up` last deployed under it. Each
// service has a record `image/PROJECT/NAME` of the names that it has used. That record outlives
// `down`, and a rollback leaves it alone, as it leaves the Compose file alone.
import type * as v from 'valibot'
import type { TableEntry } from '../../cluster/store/entry.ts'
import type { Table } from '../../cluster/store/table.ts'
import { toServiceKey } from '../../lib/replica-key.ts'
import { type ImageIdentity, imageNameKey, specImages } from '../../spec/service/image-identity.ts'
import type { ProjectSpec } from '../../spec/service/service-spec.ts'
import { getRecord, putRecord, readRecords } from '../records/define-record.ts'
import { imagesCodec, serviceCodec } from '../records/kinds.ts'
import { hostName, type ServiceRecord } from '../state.ts'
import type { ClusterView } from '../view.ts'
import type { ServiceImagesSchema } from './records.ts'

export type ServiceImages = v.InferOutput<typeof ServiceImagesSchema>

export type DeployedImage = ServiceImages['current'][number]

const MAX_EARLIER_NAMES = 10

const keyOf = ({ image, image_platform }: ImageIdentity): string =>
  imageNameKey(image, image_platform)

/** By service key. An invalid record counts as absent. */
export const readServiceImages = (entries: readonly TableEntry[]): Map<string, ServiceImages> =>
  readRecords(entries, imagesCodec)

/** The names under which a host that keeps no such record has deployed another image since. */
const findUnrecordedNames = ({ current }: ServiceImages, service: ServiceRecord): string[] => {
  if (service.isRollback || service.rolloutFailure) return []
  const isRecorded = (image: ImageIdentity): boolean =>
    current.some((other) => keyOf(other) === keyOf(image) && other.image_mark === image.image_mark)
  return specImages(service.spec)
    .filter((image) => !isRecorded(image))
    .map(keyOf)
}

/** The meaning of each name, by `imageNameKey`, the oldest first. */
export const findDeployedImages = (
  records: ReadonlyMap<string, ServiceImages>,
  services: ReadonlyMap<string, ServiceRecord>,
): Map<string, DeployedImage> => {
  const unrecorded = [...records].flatMap(([serviceKey, record]) => {
    const service = services.get(serviceKey)
    return service ? findUnrecordedNames(record, service) : []
  })
  const images = [...records.values()]
    .flatMap(({ current, earlier }) => [...earlier, ...current])
    .filter((image) => !unrecorded.includes(keyOf(image)))
    .sort((a, b) => a.at - b.at || (a.image_id < b.image_id ? -1 : 1))
  const latest = new Map(images.map((image) => [keyOf(image), image]))
  return new Map([...latest].sort(([, a], [, b]) => a.at - b.at))
}

/** Call it once `up` has stored the services of a project, with the view from before. */
export const recordDeployedImages = (
  table: Table,
  { self, state }: ClusterView,
  project: string,
  { services }: ProjectSpec,
): void => {
  const records = readServiceImages(table.records())
  // The record of a removed service lasts as long as its history.
  for (const serviceKey of records.keys()) {
    if (state.services.has(serviceKey) || state.histories.has(serviceKey)) continue
    putRecord(table, imagesCodec, serviceKey, undefined)
    records.delete(serviceKey)
  }
  const deployed = findDeployedImages(records, state.services)
  const times = [...records.values()].flatMap(({ current }) => current.map(({ at }) => at + 1))
  const origin = { host: hostName(state, self), at: Math.max(Math.round(table.now()), ...times) }
  for (const [name, spec] of Object.entries(services)) {
    const serviceKey = toServiceKey(project, name)
    const stored = getRecord(table, serviceCodec, serviceKey)
    // `--no-recreate` has kept the old image.
    if (stored?.spec.image_mark !== spec.image_mark) continue
    const current = specImages(spec).map((identity, index): DeployedImage => {
      const known = deployed.get(keyOf(identity))
      const { host, at } = known?.image_mark === identity.image_mark ? known : origin
      const isPinned = index === 0 ? spec.placement.arch !== undefined : !identity.image_digest
      return { ...identity, is_single_arch: isPinned, host, at }
    })
    const before = records.get(serviceKey)
    const earlier = [...(before?.current ?? []), ...(before?.earlier ?? [])]
      .filter((image) => !current.some((other) => keyOf(other) === keyOf(image)))
      .slice(0, MAX_EARLIER_NAMES)
    if (JSON.stringify(before) !== JSON.stringify({ current, earlier }))
      putRecord(table, imagesCodec, serviceKey, { current, earlier })
  }
}
