import { type CredentialStore, encodeAuthHeader } from '../credentials.ts'
import { requiresLogin } from '../diagnose.ts'
import { DockerError, isDockerError } from '../errors.ts'
import { splitTag } from '../image-ref.ts'
import { type EngineConnection, withIdleTimeout } from '../transport/connection.ts'
import { isNoSuchImage, readProgress } from '../transport/progress.ts'

const QUIET_MS = 60_000

/** A line of progress, in the engine's words. */
export type PullProgress = {
  status?: string
  id?: string
  progressDetail?: { current?: number; total?: number }
}

export type PullOptions = {
  platform?: string
  onProgress?: (line: PullProgress) => void
  /** How long the engine may say nothing; default 60 s. */
  quietMs?: number
  signal?: AbortSignal
}

export type PullApi = {
  /**
   * Without a tag it is `latest`, as in `docker pull`. Rejects with `not-found` when the registry
   * has no such image, with `denied` when it wants a login, or another one, and with `server` (retryable)
   * when it cannot be reached.
   */
  pullImage(ref: string, options?: PullOptions): Promise<void>
}

export const createPullApi = ({ open }: EngineConnection, logins?: CredentialStore): PullApi => ({
  async pullImage(ref, { platform, onProgress, quietMs = QUIET_MS, signal } = {}) {
    const deed = `pull image ${ref}`
    // Most images need no login. A problem with the logins is reported only if the registry refuses.
    let problem: unknown
    const login = await logins?.forImage(ref).catch((error: unknown) => {
      problem = error
    })
    // Without a tag the engine would fetch all of them.
    const [fromImage, tag] = splitTag(ref)
    const failed = (message: string) => ({
      code: isNoSuchImage(message) ? ('not-found' as const) : ('server' as const),
    })
    try {
      const opened = await open({
        deed,
        method: 'POST',
        path: '/images/create',
        query: { fromImage, tag, platform },
        ...(login && { headers: { 'X-Registry-Auth': encodeAuthHeader(login) } }),
        timeoutMs: quietMs,
        signal,
      })
      const lines = readProgress(withIdleTimeout(opened, quietMs), deed, failed)
      for await (const line of lines) onProgress?.(line)
    } catch (error) {
      throw refused(error, problem)
    }
  },
})

/** The engine tells of a registry's refusal by its status or in a line of progress. */
const refused = (error: unknown, problem: unknown): unknown => {
  if (!isDockerError(error) || error.facts['message'] === undefined) return error
  const { code, message, facts } = error
  const isMissing = code === 'not-found'
  if (!isMissing && !requiresLogin(message)) return error
  return new DockerError(isMissing ? code : 'denied', message, { cause: problem, facts })
}
