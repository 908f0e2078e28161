import type { NeededImages } from '../../runtime/images/owned-image-notes.ts'
import type { RetainedImages } from '../../runtime/images/remove-fetched.ts'
import type { RetainedCopies } from '../../runtime/mounts/remove-copies.ts'
import { type ImageIdentity, specImages } from '../../spec/service/image-identity.ts'
import { historyOf, versionsInRecord } from '../releases/lineage.ts'
import { toReleaseImage } from '../releases/new-release.ts'
import { hasOutcome, type Release } from '../releases/release.ts'
import type { ClusterState, ServiceVersion } from '../state.ts'
import type { ServiceImages } from './deployed-images.ts'

type ReleaseImage = Release['image']

/** Images are large, so hosts keep those of fewer releases than the history lists. */
const RELEASES_WITH_IMAGES = 3

const toIdentity = ({ name, id, mark }: ReleaseImage): ImageIdentity => ({
  image: name,
  image_id: id,
  image_mark: mark,
})

/**
 * `releases`: the images of all releases that a deployed service runs or can return to. `retained`
 * also has those that the next `up` may need.
 */
export const findRetainedImages = (
  state: ClusterState,
  records: ReadonlyMap<string, ServiceImages>,
): { retained: RetainedImages; releases: ImageIdentity[] } => {
  const histories = [...state.services.keys()].flatMap((key) => state.histories.get(key) ?? [])
  const recent = [
    ...[...state.services.values()]
      .flatMap(versionsInRecord)
      .flatMap(({ spec }) => specImages(spec)),
    ...restorableImages(state).map(toIdentity),
  ]
  const everywhere = [...recent, ...[...records.values()].flatMap(({ current }) => current)]
  const somewhere = histories.flatMap(({ releases, specs }) => [
    ...releases.map(({ image }) => toIdentity(image)),
    ...[...specs.values()].flatMap(({ spec }) => specImages(spec)),
  ])
  return { retained: { everywhere, somewhere }, releases: [...recent, ...somewhere] }
}

/** For the images that were built or pulled. They stay while any history lists them, also after `down`. */
export const findNeededImages = (
  { services, histories }: ClusterState,
  records: ReadonlyMap<string, ServiceImages>,
): NeededImages => {
  const specs = [
    ...[...services.values()].flatMap(versionsInRecord),
    ...[...histories.values()].flatMap(({ specs }) => [...specs.values()]),
  ].map(({ spec }) => spec)
  const releases = [...histories.values()].flatMap(({ releases }) => releases)
  return {
    images: [
      ...specs.flatMap(specImages),
      ...releases.map(({ image }) => toIdentity(image)),
      ...[...records.values()].flatMap(({ current }) => current),
    ],
    mountedIds: specs
      .flatMap(({ host }) => host.Mounts ?? [])
      .flatMap(({ Type, Source }) => (Type === 'image' && Source) || []),
  }
}

/** Like `findRetainedImages`, for the copies of project files. */
export const findRetainedCopies = ({ services, histories }: ClusterState): RetainedCopies => {
  const toHashes = ({ spec }: ServiceVersion) => spec.paths?.flatMap(({ copy }) => copy ?? []) ?? []
  return {
    everywhere: [...services.values()].flatMap(versionsInRecord).flatMap(toHashes),
    somewhere: [...services.keys()]
      .flatMap((key) => [...(histories.get(key)?.specs.values() ?? [])])
      .flatMap(toHashes),
  }
}

/** The images that hosts keep, for the services and for a rollback. */
export const restorableImages = (state: ClusterState): ReleaseImage[] =>
  [...state.services].flatMap(([serviceKey, service]) => {
    const { releases, specs } = historyOf(state, serviceKey)
    const restorable = releases.filter(
      (release) => hasOutcome(release, 'deployed') && specs.has(release.version),
    )
    return [
      ...versionsInRecord(service).map(({ spec }) => toReleaseImage(spec)),
      ...restorable.slice(-RELEASES_WITH_IMAGES).map(({ image }) => image),
    ]
  })
