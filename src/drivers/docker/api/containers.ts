import * as v from 'valibot'
import type {
  ContainerCreate,
  ContainerInspect,
  ContainerSummary,
  HostConfig,
} from '../container-types.ts'
import { prepareEndpoint } from '../endpoint-settings.ts'
import type { EngineCall, EngineConnection } from '../transport/connection.ts'
import {
  engineDocument,
  engineList,
  engineObject,
  ListOrEmptySchema,
  MapOrEmptySchema,
  parseResponse,
} from '../transport/parse-response.ts'
import { apiPath, encodeFilters, exactNamePattern } from '../transport/path.ts'
import { prepareMounts } from './prepare-mounts.ts'

type CreatedContainer = { Id: string; Warnings: string[] }

export type ProcessTable = { Titles: string[]; Processes: string[][] }

export type ContainerApi = {
  /** `labels`: `key` or `key=value`, and all must match. `names`: exact, and any may match. */
  listContainers(query?: {
    all?: boolean
    labels?: string[]
    names?: string[]
  }): Promise<ContainerSummary[]>
  inspectContainer(id: string): Promise<ContainerInspect>
  /** Rejects with `conflict` if the name is taken, and with `not-found` if the image is missing. */
  createContainer(name: string, body: ContainerCreate): Promise<CreatedContainer>
  /** Succeeds if the container is already running. */
  startContainer(id: string): Promise<void>
  /** Sends SIGKILL after `timeoutS` seconds. Succeeds if the container is already stopped. */
  stopContainer(id: string, options: { timeoutS: number }): Promise<void>
  restartContainer(id: string, options: { timeoutS: number }): Promise<void>
  /** Rejects with `conflict` if the container is not running. */
  killContainer(id: string, signal?: string): Promise<void>
  /** Both reject with `conflict` if the container is not in the other state. */
  pauseContainer(id: string): Promise<void>
  unpauseContainer(id: string): Promise<void>
  /** `force` kills first; `volumes` removes its anonymous volumes too. */
  removeContainer(id: string, options?: { force?: boolean; volumes?: boolean }): Promise<void>
  renameContainer(id: string, name: string): Promise<void>
  /** Takes effect while it runs. Older releases of Podman reject with `not-found`. */
  updateContainer(
    id: string,
    changes: Pick<HostConfig, 'CpuShares' | 'RestartPolicy'>,
  ): Promise<void>
  /** The output of `ps` on the engine's host. Rejects with `conflict` if the container is not running. */
  listProcesses(id: string): Promise<ProcessTable>
}

const ContainerInspectSchema = engineDocument<ContainerInspect>({
  Id: v.string(),
  Name: v.string(),
  Created: v.string(),
  Image: v.string(),
  State: engineObject({
    Status: v.string(),
    Running: v.boolean(),
    StartedAt: v.string(),
    ExitCode: v.number(),
  }),
  Config: engineObject({
    Image: v.string(),
    Env: ListOrEmptySchema,
    Labels: MapOrEmptySchema,
    ExposedPorts: MapOrEmptySchema,
  }),
  HostConfig: engineObject({ NetworkMode: v.string(), PortBindings: MapOrEmptySchema }),
  Mounts: ListOrEmptySchema,
  NetworkSettings: engineObject({ Ports: MapOrEmptySchema, Networks: MapOrEmptySchema }),
})

const ContainerListSchema = engineList(
  engineDocument<ContainerSummary>({
    Id: v.string(),
    Names: v.array(v.unknown()),
    State: v.string(),
    Created: v.number(),
    Labels: MapOrEmptySchema,
    Ports: ListOrEmptySchema,
    Mounts: ListOrEmptySchema,
    HostConfig: MapOrEmptySchema,
    NetworkSettings: v.nullish(v.object({ Networks: MapOrEmptySchema }), {}),
  }),
)

const CreatedContainerSchema = engineDocument<CreatedContainer>({
  Id: v.string(),
  Warnings: ListOrEmptySchema,
})

const ProcessTableSchema = engineObject({
  Titles: v.array(v.string()),
  Processes: engineList(v.array(v.string())),
})

export const createContainerApi = (engine: EngineConnection): ContainerApi => {
  const { json, writeTimeoutMs } = engine
  const postAction = async (
    id: string,
    action: string,
    query: EngineCall['query'] = {},
    timeoutMs = writeTimeoutMs,
  ): Promise<void> => {
    const path = apiPath('containers', id, action)
    await json({ operation: `${action} container ${id}`, method: 'POST', path, query, timeoutMs })
  }

  return {
    async listContainers({ all = false, labels, names } = {}) {
      const operation = 'list containers'
      const filters = encodeFilters({ label: labels, name: names?.map(exactNamePattern) })
      const response = await json({ operation, path: '/containers/json', query: { all, filters } })
      return parseResponse(operation, ContainerListSchema, response)
    },

    async inspectContainer(id) {
      const operation = `inspect container ${id}`
      const response = await json({ operation, path: apiPath('containers', id, 'json') })
      return parseResponse(operation, ContainerInspectSchema, response)
    },

    async createContainer(name, { Platform: platform, ...body }) {
      const operation = `create container ${name}`
      const query = { name, platform }
      const path = '/containers/create'
      const response = await json({
        operation,
        method: 'POST',
        path,
        query,
        json: await prepareMounts(
          engine,
          operation,
          await prepareEndpoint(engine, operation, body),
        ),
        timeoutMs: writeTimeoutMs,
      })
      return parseResponse(operation, CreatedContainerSchema, response)
    },

    startContainer: (id) => postAction(id, 'start'),
    stopContainer: (id, { timeoutS }) =>
      postAction(id, 'stop', { t: timeoutS }, stopTimeoutMs(timeoutS)),
    restartContainer: (id, { timeoutS }) =>
      postAction(id, 'restart', { t: timeoutS }, stopTimeoutMs(timeoutS)),
    killContainer: (id, signal = 'SIGKILL') => postAction(id, 'kill', { signal }),
    pauseContainer: (id) => postAction(id, 'pause'),
    unpauseContainer: (id) => postAction(id, 'unpause'),
    renameContainer: (id, name) => postAction(id, 'rename', { name }),

    async updateContainer(id, changes) {
      const call = {
        operation: `update container ${id}`,
        path: apiPath('containers', id, 'update'),
      }
      await json({ ...call, method: 'POST', json: changes, timeoutMs: writeTimeoutMs })
    },

    async listProcesses(id) {
      const operation = `list the processes of container ${id}`
      const response = await json({ operation, path: apiPath('containers', id, 'top') })
      return parseResponse(operation, ProcessTableSchema, response)
    },

    async removeContainer(id, { force = false, volumes = false } = {}) {
      await json({
        operation: `remove container ${id}`,
        method: 'DELETE',
        path: apiPath('containers', id),
        query: { force, v: volumes },
        timeoutMs: writeTimeoutMs,
      })
    },
  }
}

/** After the grace period the engine kills the container and waits for it to exit, which takes time too. */
const stopTimeoutMs = (timeoutS: number): number => (timeoutS + 10) * 1000
