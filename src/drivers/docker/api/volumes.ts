import type { EngineConnection } from '../transport/connection.ts'
import { shaped, shapedList } from '../transport/parse-response.ts'
import { apiPath, encodeFilters } from '../transport/path.ts'

export type DockerVolume = {
  Name: string
  Driver: string
  Mountpoint: string
  Labels: Record<string, string>
  CreatedAt?: string
}

export type VolumeApi = {
  /** An existing volume of that name is returned as it is. */
  createVolume(name: string, options?: { labels?: Record<string, string> }): Promise<DockerVolume>
  /** `dangling`: used by no container. */
  listVolumes(query?: { labels?: string[]; dangling?: boolean }): Promise<DockerVolume[]>
  inspectVolume(name: string): Promise<DockerVolume>
  /** `conflict` when a container uses it. */
  removeVolume(name: string, options?: { force?: boolean }): Promise<void>
}

const VOLUME = { Name: 'string', Driver: 'string', Mountpoint: 'string' } as const

export const createVolumeApi = ({ json, slowMs: timeoutMs }: EngineConnection): VolumeApi => ({
  async createVolume(name, { labels = {} } = {}) {
    const deed = `create volume ${name}`
    const body = { Name: name, Labels: labels }
    const call = { deed, method: 'POST' as const, path: '/volumes/create', json: body, timeoutMs }
    return filled(shaped<DockerVolume>(deed, await json(call), VOLUME))
  },

  async listVolumes({ labels, dangling } = {}) {
    const deed = 'list volumes'
    const filters = encodeFilters({
      label: labels,
      dangling: dangling === undefined ? undefined : [String(dangling)],
    })
    const answer = await json({ deed, path: '/volumes', query: { filters } })
    const { Volumes } = shaped<{ Volumes: unknown }>(deed, answer, {})
    return shapedList<DockerVolume>(deed, Volumes ?? null, VOLUME).map(filled)
  },

  async inspectVolume(name) {
    const deed = `inspect volume ${name}`
    const answer = await json({ deed, path: apiPath('volumes', name) })
    return filled(shaped<DockerVolume>(deed, answer, VOLUME))
  },

  async removeVolume(name, { force = false } = {}) {
    const path = apiPath('volumes', name)
    const query = { force }
    await json({ deed: `remove volume ${name}`, method: 'DELETE', path, query, timeoutMs })
  },
})

const filled = (one: DockerVolume): DockerVolume => ({ ...one, Labels: one.Labels ?? {} })
