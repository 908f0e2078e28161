import * as v from 'valibot'
import { type CredentialStore, encodeAuthHeader } from '../credentials.ts'
import type { EngineConnection } from '../transport/connection.ts'
import { parseResponse } from '../transport/parse-response.ts'
import { apiPath } from '../transport/path.ts'

export type DistributionApi = {
  /** Asks the image's registry for which architectures it has it. Podman lacks this call. */
  listArchitectures(ref: string, signal?: AbortSignal): Promise<string[]>
}

const DistributionSchema = v.object({
  Platforms: v.nullish(v.array(v.object({ architecture: v.string() })), []),
})

export const createDistributionApi = (
  { json, writeTimeoutMs }: EngineConnection,
  logins?: CredentialStore,
): DistributionApi => ({
  async listArchitectures(ref, signal) {
    const operation = `ask the registry about image ${ref}`
    const credentials = await logins?.forImage(ref)
    const response = await json({
      operation,
      path: apiPath('distribution', ...ref.split('/'), 'json'),
      ...(credentials && { headers: { 'X-Registry-Auth': encodeAuthHeader(credentials) } }),
      timeoutMs: writeTimeoutMs,
      signal,
    })
    const { Platforms } = parseResponse(operation, DistributionSchema, response)
    return Platforms.map(({ architecture }) => architecture)
  },
})
