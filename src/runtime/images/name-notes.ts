// Tells a name that a user has built, pulled or tagged since its last deployment from one that is
// only left over. An engine keeps no time for a pull, so a host notes what each name points to
// when it learns of a deployment, and compares that later.
import * as v from 'valibot'
import type { ImageInspect } from '../../drivers/docker/client.ts'

export const NameNoteSchema = v.object({
  /** The time of the deployment that the note was taken for. */
  deployedAt: v.number(),
  /** Absent if the engine did not have the name. */
  seen: v.optional(v.object({ id: v.string(), taggedAt: v.number(), tags: v.number() })),
  /** A user had already set the name again when the host learned of the deployment. */
  isOverride: v.optional(v.boolean()),
  /** This host's node set the name, and may remove it. */
  isOwn: v.optional(v.boolean()),
})

export type NameNote = v.InferOutput<typeof NameNoteSchema>

export type NamedImage = Pick<ImageInspect, 'Id' | 'RepoTags' | 'Metadata'>

/** A host that learns of a deployment later than this was away. */
const PROMPT_MS = 10_000

/** 0 if the engine does not know, as after a pull. */
const taggedAt = ({ Metadata }: NamedImage): number =>
  Math.max(0, Date.parse(Metadata?.LastTagTime ?? '') || 0)

export const describeSeen = (image: NamedImage): NonNullable<NameNote['seen']> => ({
  id: image.Id,
  taggedAt: taggedAt(image),
  tags: image.RepoTags.length,
})

/** The engine has one time for all names of an image, so a further name explains a new time. */
export const hasChanged = ({ seen }: NameNote, image: NamedImage): boolean =>
  seen?.id !== image.Id || (seen.taggedAt !== taggedAt(image) && image.RepoTags.length <= seen.tags)

/** Whether a user has set the name on this host since the deployment that `note` is for. */
export const isOverridden = (note: NameNote, image: NamedImage | undefined): boolean =>
  image !== undefined && (note.isOverride === true || hasChanged(note, image))

/** The note for a deployment that the host has just learned of. Times are in Unix ms. */
export const takeNote = (
  image: NamedImage | undefined,
  previous: NameNote | undefined,
  { deployedAt, clock }: { deployedAt: number; clock: number },
): NameNote => {
  if (!image) return { deployedAt }
  const seen = describeSeen(image)
  if (previous && !hasChanged(previous, image)) {
    return { deployedAt, seen, ...(previous.isOwn && { isOwn: true }) }
  }
  // A pull that may have been after the deployment counts as one, so that it is not ignored.
  const mayBePulledSince =
    previous !== undefined && seen.taggedAt === 0 && clock - deployedAt > PROMPT_MS
  const isOverride = seen.taggedAt > deployedAt || mayBePulledSince
  return { deployedAt, seen, ...(isOverride && { isOverride }) }
}
