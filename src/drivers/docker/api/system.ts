import type { EngineConnection } from '../transport/connection.ts'
import { shaped } from '../transport/parse-response.ts'

export type EngineVersion = { Version: string; ApiVersion: string; Os: string; Arch: string }

export type EngineInfo = {
  ID: string
  Name: string
  ServerVersion: string
  OperatingSystem: string
  Architecture: string
  Driver: string
  NCPU: number
  /** `key=value`. */
  Labels?: string[] | null
  /** Bytes. */
  MemTotal: number
}

export type SystemApi = {
  /** Whether an engine answers; resolves to the API version that calls use. */
  ping(): Promise<string>
  version(): Promise<EngineVersion>
  info(): Promise<EngineInfo>
}

export const createSystemApi = ({ json, ping }: EngineConnection): SystemApi => ({
  ping,

  async version() {
    const deed = "ask for the engine's version"
    const answer = await json({ deed, path: '/version' })
    return shaped<EngineVersion>(deed, answer, { Version: 'string', ApiVersion: 'string' })
  },

  async info() {
    const deed = 'ask for information on the engine'
    const answer = await json({ deed, path: '/info' })
    return shaped<EngineInfo>(deed, answer, {
      ID: 'string',
      Name: 'string',
      ServerVersion: 'string',
    })
  },
})
