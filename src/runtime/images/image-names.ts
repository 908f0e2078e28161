// Makes the names of this engine's images follow the cluster's deployments, except those that a
// user has set since. Call one function at a time.
import type { Docker, ImageInspect } from '../../drivers/docker/client.ts'
import { readStateFile, salvageEntries, writeStateFile } from '../../lib/state-file.ts'
import { type ImageIdentity, normalizeImageName } from '../../spec/service/image-identity.ts'
import { findRunnableCopy, type ImageLookup, isSameImage } from './find-image.ts'
import {
  describeSeen,
  hasChanged,
  isOverridden,
  type NameNote,
  NameNoteSchema,
  takeNote,
} from './name-notes.ts'

/** `at` is in Unix ms. */
export type NameDeployment = ImageIdentity & { at: number }

type ImageNamesOptions = {
  docker: ImageLookup & Pick<Docker, 'tagImage'>
  file: string
  /** Unix ms. */
  now(): number
}

export const readNameNotes = async (file: string): Promise<Map<string, NameNote>> => {
  const { content = {} } = await readStateFile(file, salvageEntries(NameNoteSchema))
  return new Map(Object.entries(content))
}

export const openImageNames = async ({ docker, file, now }: ImageNamesOptions) => {
  const notes = await readNameNotes(file)
  const serialize = (): string => JSON.stringify([...notes])
  let saved = serialize()
  let deployments = new Map<string, NameDeployment>()

  const save = async (): Promise<void> => {
    const text = serialize()
    if (text !== saved) await writeStateFile(file, Object.fromEntries(notes))
    saved = text
  }

  /** Tagging changes the time of all the image's names, which must not look like a user's doing. */
  const retag = async (before: ImageInspect, change: () => Promise<void>) => {
    await change()
    const seen = describeSeen((await docker.inspectImage(before.Id)) ?? before)
    for (const [other, note] of notes) {
      if (!hasChanged(note, before)) notes.set(other, { ...note, seen })
    }
    return seen
  }

  const setName = async (name: string, image: ImageInspect): Promise<void> => {
    const seen = await retag(image, () => docker.tagImage(image.Id, name))
    notes.set(name, { deployedAt: deployments.get(name)?.at ?? 0, seen, isOwn: true })
  }

  /** Points the name to the image, if the engine has it and no user has set the name since. */
  const point = async (name: string, identity: ImageIdentity): Promise<void> => {
    const [named, note] = [await docker.inspectImage(name), notes.get(name)]
    if (named && (isSameImage(named, identity) || (note && isOverridden(note, named)))) return
    const copy = await findRunnableCopy(docker, identity, docker)
    if (copy) await setName(name, copy.image)
  }

  return {
    /** Takes note of the deployments that are new. Of several with one name, the last counts. */
    follow: async (all: readonly NameDeployment[]): Promise<void> => {
      const tagged = all.filter(({ image }) => !image.includes('@'))
      deployments = new Map(tagged.map((each) => [normalizeImageName(each.image), each]))
      for (const [name, deployment] of deployments) {
        const previous = notes.get(name)
        if (previous?.deployedAt === deployment.at) continue
        const named = await docker.inspectImage(name)
        const note = takeNote(named, previous, { deployedAt: deployment.at, clock: now() })
        const isDeployed = named !== undefined && isSameImage(named, deployment)
        notes.set(name, isDeployed ? { ...note, isOverride: false } : note)
        await point(name, deployment)
      }
      for (const [name, { isOwn }] of notes) {
        if (deployments.has(name)) continue
        if (!isOwn || !(await docker.inspectImage(name))) notes.delete(name)
      }
      await save()
    },
    /** Names an image that was fetched, unless its name stands for another one in the cluster. */
    nameFetched: async (identity: ImageIdentity): Promise<void> => {
      if (identity.image.includes('@')) return
      const name = normalizeImageName(identity.image)
      await point(name, deployments.get(name) ?? identity)
      await save()
    },
    /** Runs a change that the node makes to the tags of an image. */
    retag: (image: ImageInspect, change: () => Promise<void>): Promise<void> =>
      retag(image, change).then(save),
    /** Whether a user has built, pulled or tagged the name on this host since it was deployed. */
    isOverridden: async (image: string): Promise<boolean> => {
      const note = notes.get(normalizeImageName(image))
      return note !== undefined && isOverridden(note, await docker.inspectImage(image))
    },
    /** Whether the node has given the image this name, and no user has set it since. */
    isOwn: (name: string, image: ImageInspect): boolean => {
      const note = notes.get(normalizeImageName(name))
      return note?.isOwn === true && !hasChanged(note, image)
    },
  }
}
