import * as v from 'valibot'
import type { EngineConnection } from '../transport/connection.ts'
import {
  engineDocument,
  engineList,
  engineObject,
  MapOrEmptySchema,
  parseResponse,
} from '../transport/parse-response.ts'
import { apiPath, encodeFilters } from '../transport/path.ts'

export type DockerVolume = {
  Name: string
  Driver: string
  Mountpoint: string
  Labels: Record<string, string>
  Options?: Record<string, string> | null
  CreatedAt?: string
}

export type VolumeApi = {
  /** If a volume with this name exists, it is returned unchanged. Podman ignores `survivesPrune`. */
  createVolume(
    name: string,
    options?: { labels?: Record<string, string>; survivesPrune?: boolean },
  ): Promise<DockerVolume>
  /** `dangling`: not used by any container. */
  listVolumes(query?: { labels?: string[]; dangling?: boolean }): Promise<DockerVolume[]>
  inspectVolume(name: string): Promise<DockerVolume>
  /** Rejects with `conflict` if a container uses the volume. */
  removeVolume(name: string, options?: { force?: boolean }): Promise<void>
}

/** Docker's prune skips a volume that has any option. This one means "no quota", which is the default. */
export const PRUNE_EXEMPTION = { size: '0' }

/** Docker creates a missing volume for a mount, but refuses this option. One that exists ignores it. */
export const MUST_EXIST = { Name: 'local', Options: { 'must-exist': '' } }

/** Whether Docker's prune deletes it while no container refers to it. */
export const isPrunable = ({ Driver, Options }: DockerVolume): boolean =>
  Driver === 'local' && Object.keys(Options ?? {}).length === 0

const VolumeSchema = engineDocument<DockerVolume>({
  Name: v.string(),
  Driver: v.string(),
  Mountpoint: v.string(),
  Labels: MapOrEmptySchema,
})

const VolumeListSchema = engineObject({ Volumes: engineList(VolumeSchema) })

export const createVolumeApi = ({
  json,
  isPodman,
  writeTimeoutMs: timeoutMs,
}: EngineConnection): VolumeApi => ({
  async createVolume(name, { labels = {}, survivesPrune = false } = {}) {
    const operation = `create volume ${name}`
    const isExempt = survivesPrune && !(await isPodman())
    const body = { Name: name, Labels: labels, ...(isExempt && { DriverOpts: PRUNE_EXEMPTION }) }
    const call = {
      operation,
      method: 'POST' as const,
      path: '/volumes/create',
      json: body,
      timeoutMs,
    }
    return parseResponse(operation, VolumeSchema, await json(call))
  },

  async listVolumes({ labels, dangling } = {}) {
    const operation = 'list volumes'
    const filters = encodeFilters({
      label: labels,
      dangling: dangling === undefined ? undefined : [String(dangling)],
    })
    const response = await json({ operation, path: '/volumes', query: { filters } })
    return parseResponse(operation, VolumeListSchema, response).Volumes
  },

  async inspectVolume(name) {
    const operation = `inspect volume ${name}`
    const response = await json({ operation, path: apiPath('volumes', name) })
    return parseResponse(operation, VolumeSchema, response)
  },

  async removeVolume(name, { force = false } = {}) {
    const path = apiPath('volumes', name)
    const query = { force }
    await json({ operation: `remove volume ${name}`, method: 'DELETE', path, query, timeoutMs })
  },
})
