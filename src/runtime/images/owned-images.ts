// Removes the images that Serfnode's commands have built or pulled on this host, once no release needs
// them. It removes only the names that they gave, and never by force. Call one function at a time.
import { type Docker, type ImageInspect, isDockerError } from '../../drivers/docker/client.ts'
import { readStateFile, salvageEntries, writeStateFile } from '../../lib/state-file.ts'
import { ignoreNotFound } from '../remove-container.ts'
import {
  findRemovalTime,
  hasNeededName,
  isNeededCopy,
  isNeededId,
  type NeededImages,
  noteObtained,
  type ObtainedImage,
  OWNED_GRACE_MS,
  type OwnedNote,
  OwnedNoteSchema,
  toNameKey,
} from './owned-image-notes.ts'

type OwnedImagesOptions = {
  docker: Pick<Docker, 'inspectImage' | 'removeImage' | 'listContainers'>
  file: string
  /** Unix ms. */
  now(): number
  /** While it is false, notes are taken and nothing is removed. */
  isEnabled(): boolean
  onRemoved(image: ImageInspect): void
}

export const readOwnedNotes = async (file: string): Promise<Map<string, OwnedNote>> => {
  const { content = {} } = await readStateFile(file, salvageEntries(OwnedNoteSchema))
  return new Map(Object.entries(content))
}

export const openOwnedImages = async (options: OwnedImagesOptions) => {
  const { docker, file, now, isEnabled, onRemoved } = options
  const notes = await readOwnedNotes(file)
  const requestedAt = new Map<string, number>()
  let saved = JSON.stringify([...notes])

  const save = async (): Promise<void> => {
    const text = JSON.stringify([...notes])
    if (text !== saved) await writeStateFile(file, Object.fromEntries(notes))
    saved = text
  }

  const isInUse = async (id: string): Promise<boolean> =>
    (await docker.listContainers({ all: true })).some(({ ImageID }) => ImageID === id)

  const remove = async (image: ImageInspect, { names }: OwnedNote): Promise<void> => {
    for (const name of names) {
      if ((await docker.inspectImage(name))?.Id === image.Id)
        await ignoreNotFound(docker.removeImage(name))
    }
    // A later build or pull may have taken its name. Any name that it still has is a user's.
    const left = await docker.inspectImage(image.Id)
    if (left && left.RepoTags.length > 0) return
    try {
      if (left) await ignoreNotFound(docker.removeImage(image.Id))
      onRemoved(image)
    } catch (error) {
      // Another image is built on it, and the engine removes both together.
      if (!isDockerError(error, 'conflict') || (await isInUse(image.Id))) throw error
    }
  }

  /** Resolves to what the image waits for, other than a change of the releases: a time, or a container. */
  const review = async (id: string, note: OwnedNote, needed: NeededImages) => {
    const markReleased = (): undefined => void notes.set(id, { ...note, keepUntil: 0 })
    if (isNeededId(id, needed)) return markReleased()
    if (note.stageOf && notes.has(note.stageOf)) return undefined
    const image = await docker.inspectImage(id)
    if (!image) return void notes.delete(id)
    if (isNeededCopy(image, needed)) return markReleased()
    if (!isEnabled() || hasNeededName(image, needed)) return undefined
    const removalTime = findRemovalTime(note, image, requestedAt)
    if (now() < removalTime) return removalTime
    if (await isInUse(id)) return 'container'
    await remove(image, note)
    return void notes.delete(id)
  }

  return {
    add: (images: readonly ObtainedImage[]): Promise<void> => {
      for (const image of images) {
        const note = noteObtained(notes.get(image.id), image, now())
        if (note) notes.set(image.id, note)
      }
      return save()
    },
    /** A command has looked for these names, and may be about to deploy their images. */
    spare: (names: readonly string[]): void => {
      for (const [name, at] of requestedAt)
        if (now() > at + OWNED_GRACE_MS) requestedAt.delete(name)
      for (const name of names) requestedAt.set(toNameKey(name), now())
    },
    /** `retryAt` is in Unix ms, and infinite if no image waits for a time. */
    removeUnneeded: async (needed: NeededImages) => {
      for (const { image } of needed.images) requestedAt.delete(toNameKey(image))
      const isStage = ([, { stageOf }]: [string, OwnedNote]) => Number(stageOf !== undefined)
      const waits: Awaited<ReturnType<typeof review>>[] = []
      const errors: unknown[] = []
      // One image that the engine cannot remove must not keep all later ones.
      for (const [id, note] of [...notes].sort((a, b) => isStage(a) - isStage(b)))
        waits.push(await review(id, note, needed).catch((error) => void errors.push(error)))
      await save()
      if (errors.length > 0) throw errors[0]
      const retryAt = Math.min(...waits.filter((wait) => typeof wait === 'number'))
      return { isAnyInUse: waits.includes('container'), retryAt }
    },
  }
}
