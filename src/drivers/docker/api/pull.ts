import { hasCause } from '../causes.ts'
import { type CredentialStore, encodeAuthHeader, type RegistryCredentials } from '../credentials.ts'
import { DockerError, isDockerError } from '../errors.ts'
import { splitTag } from '../image-ref.ts'
import { type EngineConnection, withIdleTimeout } from '../transport/connection.ts'
import { imagePath } from '../transport/path.ts'
import { isNoSuchImage, readProgress } from '../transport/progress.ts'

const IDLE_TIMEOUT_MS = 60_000
/** A registry may verify a large layer for minutes. */
const PUSH_IDLE_TIMEOUT_MS = 5 * 60_000

/** One progress message, as the engine sends it. */
type PullProgress = {
  status?: string
  id?: string
  progressDetail?: { current?: number; total?: number }
}

export type PullOptions = {
  platform?: string
  /** Replaces the client's own. */
  credentials?: RegistryCredentials
  onProgress?: (line: PullProgress) => void
  /** How long the engine may be silent. Default: 60 s. */
  idleTimeoutMs?: number
  signal?: AbortSignal
}

export type PullApi = {
  /**
   * The default tag is `latest`, as in `docker pull`. Rejects with `not-found` if the registry has no
   * such image, with `denied` if it requires other credentials, and with `server` (retryable) if it is
   * unreachable.
   */
  pullImage(ref: string, options?: PullOptions): Promise<void>
  /** Rejects with `denied` if the registry requires other credentials. */
  pushImage(ref: string, options?: Pick<PullOptions, 'onProgress' | 'signal'>): Promise<void>
}

export const createPullApi = ({ open }: EngineConnection, logins?: CredentialStore): PullApi => ({
  async pullImage(ref, options = {}) {
    const { platform, onProgress, idleTimeoutMs = IDLE_TIMEOUT_MS, signal } = options
    const operation = `pull image ${ref}`
    // Most images need no credentials, so a failure to read them is reported only if the registry refuses.
    let credentialError: unknown
    const credentials =
      options.credentials ??
      (await logins?.forImage(ref).catch((error: unknown) => {
        credentialError = error
      }))
    // Without a tag the engine would pull every tag.
    const [fromImage, tag] = splitTag(ref)
    const classifyError = (message: string) => ({
      code: isNoSuchImage(message) ? ('not-found' as const) : ('server' as const),
    })
    try {
      const opened = await open({
        operation,
        method: 'POST',
        path: '/images/create',
        query: { fromImage, tag, platform },
        ...(credentials && { headers: { 'X-Registry-Auth': encodeAuthHeader(credentials) } }),
        timeoutMs: idleTimeoutMs,
        signal,
      })
      const lines = readProgress(withIdleTimeout(opened, idleTimeoutMs), operation, classifyError)
      for await (const line of lines) onProgress?.(line)
    } catch (error) {
      throw toRegistryError(error, credentialError)
    }
  },

  async pushImage(ref, { onProgress, signal } = {}) {
    const operation = `push image ${ref}`
    const [name, tag] = splitTag(ref)
    try {
      const opened = await open({
        operation,
        method: 'POST',
        path: imagePath(name, 'push'),
        query: { tag },
        // The engine requires the header even without credentials.
        headers: { 'X-Registry-Auth': encodeAuthHeader((await logins?.forImage(ref)) ?? {}) },
        timeoutMs: PUSH_IDLE_TIMEOUT_MS,
        signal,
      })
      const bytes = withIdleTimeout(opened, PUSH_IDLE_TIMEOUT_MS)
      for await (const line of readProgress(bytes, operation, () => ({ code: 'server' })))
        onProgress?.(line)
    } catch (error) {
      throw toRegistryError(error, undefined)
    }
  },
})

/** Classifies a registry's refusal, which the engine reports in its status or in a progress message. */
const toRegistryError = (error: unknown, credentialError: unknown): unknown => {
  if (!isDockerError(error) || error.facts['message'] === undefined) return error
  const { code, message, facts } = error
  const isMissing = code === 'not-found'
  if (!isMissing && !hasCause(message, 'login-required')) return error
  return new DockerError(isMissing ? code : 'denied', message, { cause: credentialError, facts })
}
