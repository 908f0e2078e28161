import * as v from 'valibot'
import type { EngineConnection } from '../transport/connection.ts'
import { engineDocument, parseResponse } from '../transport/parse-response.ts'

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
