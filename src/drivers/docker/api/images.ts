import * as v from 'valibot'
import { isDockerError } from '../errors.ts'
import { splitTag } from '../image-ref.ts'
import type { EngineConnection } from '../transport/connection.ts'
import {
  engineDocument,
  engineList,
  engineObject,
  ListOrEmptySchema,
  MapOrEmptySchema,
  parseResponse,
} from '../transport/parse-response.ts'
import { encodeFilters, imagePath } from '../transport/path.ts'

export type ImageInspect = {
  Id: string
  RepoTags: string[]
  /** Registry digests. An engine with the containerd image store has them for local builds too. */
  RepoDigests: string[]
  /** RFC 3339. */
  Created: string
  Architecture: string
  /** Such as `v7` for `arm`. */
  Variant?: string
  Os: string
  /** `LastTagTime` is RFC 3339. */
  Metadata?: { LastTagTime?: string }
  /** Bytes. */
  Size: number
  RootFS: { Layers: string[] }
  Config: {
    Env: string[]
    Labels: Record<string, string>
    ExposedPorts: Record<string, object>
    Volumes: Record<string, object>
    Cmd: string[] | null
    Entrypoint: string[] | null
    User?: string
    WorkingDir?: string
    StopSignal?: string
  }
}

export type ImageSummary = {
  Id: string
  RepoTags: string[]
  /** Unix seconds. */
  Created: number
  Size: number
  Labels: Record<string, string>
}

/** `Created` is in Unix seconds. */
export type ImageHistoryEntry = { Created: number; CreatedBy: string }

export type ImageApi = {
  inspectImage(ref: string): Promise<ImageInspect | undefined>
  /** `labels`: `key` or `key=value`. `reference`: `name[:tag]` with `*`. */
  listImages(query?: { labels?: string[]; reference?: string }): Promise<ImageSummary[]>
  /** The steps that made the image, the latest first. */
  imageHistory(ref: string): Promise<ImageHistoryEntry[]>
  tagImage(ref: string, tag: string): Promise<void>
  /** Rejects with `conflict` if a container uses the image. */
  removeImage(ref: string, options?: { force?: boolean }): Promise<void>
}

const ImageInspectSchema = engineDocument<ImageInspect>({
  Id: v.string(),
  RepoTags: ListOrEmptySchema,
  RepoDigests: ListOrEmptySchema,
  RootFS: v.nullish(v.object({ Layers: ListOrEmptySchema }), {}),
  Config: engineObject({
    Env: ListOrEmptySchema,
    Labels: MapOrEmptySchema,
    ExposedPorts: MapOrEmptySchema,
    Volumes: MapOrEmptySchema,
    Cmd: v.optional(v.unknown(), null),
    Entrypoint: v.optional(v.unknown(), null),
  }),
})

const ImageListSchema = engineList(
  engineDocument<ImageSummary>({
    Id: v.string(),
    Created: v.number(),
    RepoTags: ListOrEmptySchema,
    Labels: MapOrEmptySchema,
  }),
)

const HistorySchema = v.nullish(
  v.array(v.object({ Created: v.nullish(v.number(), 0), CreatedBy: v.nullish(v.string(), '') })),
  [],
)

export const createImageApi = ({ json, writeTimeoutMs }: EngineConnection): ImageApi => ({
  async inspectImage(ref) {
    const operation = `inspect image ${ref}`
    try {
      const response = await json({ operation, path: imagePath(ref, 'json') })
      return parseResponse(operation, ImageInspectSchema, response)
    } catch (error) {
      if (isDockerError(error, 'not-found')) return undefined
      throw error
    }
  },

  async listImages({ labels, reference } = {}) {
    const operation = 'list images'
    const filters = encodeFilters({ label: labels, reference: reference ? [reference] : undefined })
    const response = await json({ operation, path: '/images/json', query: { filters } })
    return parseResponse(operation, ImageListSchema, response)
  },

  async imageHistory(ref) {
    const operation = `read the history of image ${ref}`
    const response = await json({ operation, path: imagePath(ref, 'history') })
    return parseResponse(operation, HistorySchema, response)
  },

  async tagImage(ref, tag) {
    const [repo, name] = splitTag(tag)
    const query = { repo, tag: name }
    await json({
      operation: `tag image ${ref}`,
      method: 'POST',
      path: imagePath(ref, 'tag'),
      query,
    })
  },

  async removeImage(ref, { force = false } = {}) {
    await json({
      operation: `remove image ${ref}`,
      method: 'DELETE',
      path: imagePath(ref),
      query: { force },
      timeoutMs: writeTimeoutMs,
    })
  },
})
