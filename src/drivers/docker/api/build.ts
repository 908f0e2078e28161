import { createTraceReader } from '../buildkit/trace.ts'
import { type CredentialStore, encodeAuthHeader } from '../credentials.ts'
import { type EngineConnection, withIdleTimeout } from '../transport/connection.ts'
import { isNoSuchImage, readProgress } from '../transport/progress.ts'
import { malformedError } from '../transport/wire-errors.ts'

const IDLE_TIMEOUT_MS = 20 * 60_000
const TRACE_MESSAGE_ID = 'moby.buildkit.trace'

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
  /** The network for RUN steps. */
  network?: string
  /** `name:ip`. */
  extraHosts?: string[]
  cacheFrom?: string[]
  /** Check the registry for a newer base image. */
  pull?: boolean
  /** Use BuildKit instead of the classic builder. */
  buildkit?: boolean
}

/** One message of a build: terminal output, pull progress, or the result. */
export type BuildProgress = {
  stream?: string
  status?: string
  id?: string
  error?: string
  aux?: { ID?: string }
}

export type BuildApi = {
  /**
   * Builds from `context`, a tar stream, and resolves to the image id. A failing step rejects with
   * `bad-request`, the engine's message and `facts.step` (`Step 2/5 : RUN make`).
   */
  buildImage(
    context: AsyncIterable<unknown>,
    options: ImageBuildOptions,
    control?: {
      onProgress?: (line: BuildProgress) => void
      /** How long a step may be silent. Default: 20 min. */
      idleTimeoutMs?: number
      signal?: AbortSignal
    },
  ): Promise<string>
}

export const createBuildApi = (
  connection: EngineConnection,
  logins?: CredentialStore,
): BuildApi => ({
  async buildImage(context, options, { onProgress, idleTimeoutMs = IDLE_TIMEOUT_MS, signal } = {}) {
    const operation = `build image ${options.tag}`
    const credentials = await logins?.all()
    const session = options.buildkit
      ? await openSession(connection, { operation, context, logins, signal })
      : undefined
    try {
      const opened = await connection.open({
        operation,
        method: 'POST',
        path: '/build',
        query: { ...toBuildQuery(options), ...session?.query },
        headers: {
          'Content-Type': 'application/x-tar',
          ...(credentials && { 'X-Registry-Config': encodeAuthHeader(credentials) }),
        },
        body: session ? undefined : context,
        timeoutMs: idleTimeoutMs,
        signal: session
          ? AbortSignal.any([session.contextFailed, ...(signal ? [signal] : [])])
          : signal,
      })
      let step: string | undefined
      let id: string | undefined
      const trace = createTraceReader(operation)
      const classifyError = (message: string) => ({
        code: isNoSuchImage(message) ? ('not-found' as const) : ('bad-request' as const),
        facts: { step: trace.failedStep() ?? step },
      })
      for await (const message of readProgress(
        withIdleTimeout(opened, idleTimeoutMs),
        operation,
        classifyError,
      )) {
        const lines =
          message['id'] === TRACE_MESSAGE_ID ? trace.toLines(String(message['aux'])) : [message]
        for (const line of lines as BuildProgress[]) {
          if (line.stream?.startsWith('Step ')) step = line.stream.trim()
          id = line.aux?.ID ?? id
          onProgress?.(line)
        }
      }
      if (id !== undefined) return id
      throw malformedError(operation, 'the build finished without an image', '')
    } finally {
      session?.close()
    }
  },
})

/** Loaded on demand, since nothing else needs HTTP/2. */
const openSession: typeof import('../buildkit/session.ts').openSession = async (...args) =>
  (await import('../buildkit/session.ts')).openSession(...args)

const toBuildQuery = (options: ImageBuildOptions) => {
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
