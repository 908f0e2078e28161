import { createTraceReader } from '../buildkit/trace.ts'
import { type CredentialStore, encodeAuthHeader } from '../credentials.ts'
import { type EngineConnection, withIdleTimeout } from '../transport/connection.ts'
import { isNoSuchImage, readProgress } from '../transport/progress.ts'
import { malformedError } from '../transport/wire-errors.ts'

const QUIET_MS = 20 * 60_000
const TRACE = 'moby.buildkit.trace'

export type ImageBuildOptions = {
  tag: string
  /** Within the context; default `Dockerfile`. */
  dockerfile?: string
  buildArgs?: Record<string, string>
  labels?: Record<string, string>
  platform?: string
  noCache?: boolean
  /** The stage to build. */
  target?: string
  /** During the build. */
  network?: string
  /** `name:ip`. */
  extraHosts?: string[]
  cacheFrom?: string[]
  /** Ask the registry for a newer base. */
  pull?: boolean
  /** By BuildKit instead of the classic builder. */
  buildkit?: boolean
}

/** A line of the engine: text as a terminal would show it, a pull's progress, or the end. */
export type BuildProgress = {
  stream?: string
  status?: string
  id?: string
  error?: string
  aux?: { ID?: string }
}

export type BuildApi = {
  /**
   * Builds the tar `context` (a stream of bytes) and resolves to the image's id. A failing step rejects with
   * `bad-request`, the engine's words and `facts.step` (`Step 2/5 : RUN make`).
   */
  buildImage(
    context: AsyncIterable<unknown>,
    options: ImageBuildOptions,
    control?: {
      onProgress?: (line: BuildProgress) => void
      /** How long a step may say nothing; default 20 min. */
      quietMs?: number
      signal?: AbortSignal
    },
  ): Promise<string>
}

export const createBuildApi = (
  connection: EngineConnection,
  logins?: CredentialStore,
): BuildApi => ({
  async buildImage(context, options, { onProgress, quietMs = QUIET_MS, signal } = {}) {
    const deed = `build image ${options.tag}`
    const known = await logins?.all()
    const session = options.buildkit
      ? await openSession(connection, { deed, context, logins, signal })
      : undefined
    try {
      const opened = await connection.open({
        deed,
        method: 'POST',
        path: '/build',
        query: { ...queryOf(options), ...session?.query },
        headers: {
          'Content-Type': 'application/x-tar',
          ...(known && { 'X-Registry-Config': encodeAuthHeader(known) }),
        },
        body: session ? undefined : context,
        timeoutMs: quietMs,
        signal: session ? AbortSignal.any([session.broken, ...(signal ? [signal] : [])]) : signal,
      })
      let step: string | undefined
      let id: string | undefined
      const trace = createTraceReader(deed)
      const failed = (message: string) => ({
        code: isNoSuchImage(message) ? ('not-found' as const) : ('bad-request' as const),
        facts: { step: trace.failed() ?? step },
      })
      for await (const answer of readProgress(withIdleTimeout(opened, quietMs), deed, failed)) {
        const lines = answer['id'] === TRACE ? trace.lines(String(answer['aux'])) : [answer]
        for (const line of lines as BuildProgress[]) {
          if (line.stream?.startsWith('Step ')) step = line.stream.trim()
          id = line.aux?.ID ?? id
          onProgress?.(line)
        }
      }
      if (id !== undefined) return id
      throw malformedError(deed, 'the build finished without an image', '')
    } finally {
      session?.close()
    }
  },
})

/** Loaded only here, since few need HTTP/2. */
const openSession: typeof import('../buildkit/session.ts').openSession = async (...args) =>
  (await import('../buildkit/session.ts')).openSession(...args)

const queryOf = (options: ImageBuildOptions) => {
  const { tag, dockerfile, buildArgs, labels, platform, noCache = false, pull = false } = options
  return {
    version: options.buildkit ? '2' : undefined,
    t: tag,
    dockerfile,
    buildargs: buildArgs && JSON.stringify(buildArgs),
    labels: labels && JSON.stringify(labels),
    platform,
    target: options.target,
    networkmode: options.network,
    extrahosts: options.extraHosts?.join(',') || undefined,
    cachefrom: options.cacheFrom?.length ? JSON.stringify(options.cacheFrom) : undefined,
    nocache: noCache,
    pull,
    rm: true,
    forcerm: true,
  }
}
