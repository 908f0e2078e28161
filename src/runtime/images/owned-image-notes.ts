// What a host knows about the images that Serfnode's commands have built or pulled on it, and from
// when each may be removed. Pure.
import * as v from 'valibot'
import type { ImageInspect } from '../../drivers/docker/client.ts'
import { type ImageIdentity, normalizeImageName } from '../../spec/service/image-identity.ts'
import { withoutDefaultRegistry } from './fetched-tag.ts'
import { isSameImage } from './find-image.ts'

/** Stored by image id. */
export const OwnedNoteSchema = v.object({
  /** The names that the commands have given to the image. */
  names: v.array(v.string()),
  /** Unix ms; 0 once a release has used the image. Absent: it stays until a release has used it. */
  keepUntil: v.optional(v.number()),
  /** The id of the latest image whose build had this one as a stage. */
  stageOf: v.optional(v.string()),
})

export type OwnedNote = v.InferOutput<typeof OwnedNoteSchema>

/** What a command reports. These are the fields of the API. */
export type ObtainedImage = {
  id: string
  name?: string | undefined
  /** The engine did not have this id before. */
  is_new: boolean
  is_for_deploy: boolean
  stage_of?: string | undefined
}

export type NeededImages = { images: readonly ImageIdentity[]; mountedIds: readonly string[] }

/** How long an `up` may take from its build to its release, or to be repeated after a failure. */
export const OWNED_GRACE_MS = 3_600_000

/** Undefined for an image that somebody else had put on the engine. */
export const noteObtained = (
  previous: OwnedNote | undefined,
  { name, is_new, is_for_deploy, stage_of }: ObtainedImage,
  now: number,
): OwnedNote | undefined => {
  if (!previous && !is_new) return undefined
  if (stage_of) return { ...(previous ?? { names: [], keepUntil: 0 }), stageOf: stage_of }
  if (name === undefined) return previous ?? { names: [], keepUntil: now + OWNED_GRACE_MS }
  return {
    ...previous,
    names: [...new Set([...(previous?.names ?? []), name])],
    keepUntil: is_for_deploy ? now + OWNED_GRACE_MS : undefined,
  }
}

export const toNameKey = (name: string): string => normalizeImageName(withoutDefaultRegistry(name))

export const isNeededId = (id: string, { images, mountedIds }: NeededImages): boolean =>
  mountedIds.includes(id) || images.some(({ image_id }) => image_id === id)

/** Another host may know the same image by another id. */
export const isNeededCopy = (image: ImageInspect, { images }: NeededImages): boolean =>
  images.some((identity) => isSameImage(image, identity))

/** The next `up` would deploy what a release's name stands for now. */
export const hasNeededName = ({ RepoTags }: ImageInspect, { images }: NeededImages): boolean =>
  RepoTags.some((tag) => images.some(({ image }) => toNameKey(image) === toNameKey(tag)))

/** In Unix ms. `requestedAt` has the times at which commands last looked for a name. */
export const findRemovalTime = (
  { keepUntil = Number.POSITIVE_INFINITY }: OwnedNote,
  { RepoTags }: ImageInspect,
  requestedAt: ReadonlyMap<string, number>,
): number =>
  Math.max(
    keepUntil,
    ...RepoTags.flatMap((tag) => requestedAt.get(toNameKey(tag)) ?? []).map(
      (at) => at + OWNED_GRACE_MS,
    ),
  )
