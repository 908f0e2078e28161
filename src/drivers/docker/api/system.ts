import { sumBy } from 'es-toolkit'
import * as v from 'valibot'
import type { EngineConnection } from '../transport/connection.ts'
import { engineDocument, parseResponse } from '../transport/parse-response.ts'
import { encodeFilters } from '../transport/path.ts'

export type EngineVersion = {
  Version: string
  ApiVersion: string
  Os: string
  Arch: string
  Components?: { Name: string }[]
}

export type EngineInfo = {
  ID: string
  Name: string
  ServerVersion: string
  OperatingSystem: string
  Architecture: string
  Driver: string
  DriverStatus?: [key: string, value: string][] | null
  NCPU: number
  /** `key=value`. */
  Labels?: string[] | null
  /** Such as `name=rootless`. */
  SecurityOptions?: string[] | null
  /** Bytes. */
  MemTotal: number
}

export type SystemApi = {
  /** Checks that an engine responds, and resolves to the negotiated API version. */
  ping(): Promise<string>
  version(): Promise<EngineVersion>
  info(): Promise<EngineInfo>
}

const VersionSchema = engineDocument<EngineVersion>({ Version: v.string(), ApiVersion: v.string() })

const InfoSchema = engineDocument<EngineInfo>({
  ID: v.string(),
  Name: v.string(),
  ServerVersion: v.string(),
})

export const createSystemApi = ({ json, ping }: EngineConnection): SystemApi => ({
  ping,

  async version() {
    const operation = "read the engine's version"
    return parseResponse(operation, VersionSchema, await json({ operation, path: '/version' }))
  },

  async info() {
    const operation = "read the engine's system information"
    return parseResponse(operation, InfoSchema, await json({ operation, path: '/info' }))
  },
})

/** Bytes. `containers` is what they wrote to their own file systems, without their logs. */
export type DiskUsage = {
  images: number
  containers: number
  buildCache: number
  volumes: { name: string; size: number }[]
}

export type DiskUsageApi = {
  /** As `docker system df`. The engine reads the folders of all volumes for it. */
  diskUsage(): Promise<DiskUsage>
  /** Removes BuildKit's cache, the least recently used first. Resolves to the bytes freed. */
  pruneBuildCache(limits: { unusedForMs: number; keepBytes: number }): Promise<number>
}

const DISK_TIMEOUT_MS = 5 * 60_000

/** An engine gives -1 for a size that it does not know. */
const SizeSchema = v.pipe(v.nullish(v.number(), 0), v.toMinValue(0))

const DiskUsageSchema = v.object({
  LayersSize: SizeSchema,
  Containers: v.nullish(v.array(v.object({ SizeRw: SizeSchema })), []),
  BuildCache: v.nullish(
    v.array(v.object({ Size: SizeSchema, Shared: v.nullish(v.boolean()) })),
    [],
  ),
  Volumes: v.nullish(
    v.array(
      v.object({ Name: v.string(), UsageData: v.nullish(v.object({ Size: SizeSchema }), {}) }),
    ),
    [],
  ),
})

const PruneSchema = v.object({ SpaceReclaimed: SizeSchema })

export const createDiskUsageApi = ({ json, isPodman }: EngineConnection): DiskUsageApi => ({
  async diskUsage() {
    const operation = "read the engine's disk usage"
    const response = await json({ operation, path: '/system/df', timeoutMs: DISK_TIMEOUT_MS })
    const usage = parseResponse(operation, DiskUsageSchema, response)
    return {
      images: usage.LayersSize,
      containers: sumBy(usage.Containers, ({ SizeRw }) => SizeRw),
      // What the cache shares with an image is counted there.
      buildCache: sumBy(usage.BuildCache, ({ Size, Shared }) => (Shared ? 0 : Size)),
      volumes: usage.Volumes.map(({ Name, UsageData }) => ({ name: Name, size: UsageData.Size })),
    }
  },

  async pruneBuildCache({ unusedForMs, keepBytes }) {
    if (await isPodman()) return 0
    const operation = 'prune the build cache'
    const filters = encodeFilters({ until: [`${unusedForMs}ms`] })
    // API 1.48 has renamed the limit.
    const query = { filters, 'keep-storage': keepBytes, 'reserved-space': keepBytes }
    const call = { operation, method: 'POST', path: '/build/prune', query } as const
    const response = await json({ ...call, timeoutMs: DISK_TIMEOUT_MS })
    return parseResponse(operation, PruneSchema, response).SpaceReclaimed
  },
})
