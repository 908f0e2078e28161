import { Readable } from 'node:stream'
import type { BuildKitSession } from '../buildkit/session.ts'
import { type CredentialStore, encodeAuthHeader } from '../credentials.ts'
import { DockerError, isDockerError } from '../errors.ts'
import { type EngineConnection, withIdleTimeout } from '../transport/connection.ts'
import { isNoSuchImage, readProgress } from '../transport/progress.ts'
import { malformedError } from '../transport/wire-errors.ts'
import type { ImageBuildOptions } from './build-options.ts'

const IDLE_TIMEOUT_MS = 20 * 60_000
const TRACE_MESSAGE_ID = 'moby.buildkit.trace'

export type { ImageBuildOptions }

/** One message of a build: terminal output, pull progress, or the result. */
export type BuildProgress = {
  stream?: string
  status?: string
  id?: string
  error?: string
  /** Of the context so far, before compression. */
  sentMegabytes?: number
  aux?: { ID?: string }
}

export type BuildApi = {
  /**
   * Builds from `context`, a tar stream, and resolves to the image id. The stream stays unread if the
   * context is `remote`, or if BuildKit can read it from `folders`. A failing step rejects with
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
  async buildImage(tar, options, { onProgress, idleTimeoutMs = IDLE_TIMEOUT_MS, signal } = {}) {
    const operation = `build image ${options.tag}`
    const { prepareUpload } = await import('./build-upload.ts')
    const { context, onSent } = prepareUpload(tar, connection, onProgress)
    const resources = { ...options, operation, context, onSent, logins, signal }
    const session = options.buildkit
      ? await openSession(connection, resources).catch((error: unknown) => {
          if (options.buildkit !== 'if-available' || !isDockerError(error, 'bad-request'))
            throw error
          return undefined
        })
      : undefined
    const request = { operation, context, options, logins, session, idleTimeoutMs, signal }
    const build = options.advanced ? buildWithControlApi : buildWithEngineApi
    try {
      const id = await build(connection, request, await followBuild(operation, onProgress))
      if (id !== undefined) return id
      throw malformedError(operation, 'the build finished without an image', '')
    } finally {
      session?.close()
      // A build that failed early never requested the context.
      if (tar instanceof Readable) tar.destroy()
    }
  },
})

type BuildRequest = {
  operation: string
  context: AsyncIterable<unknown>
  options: ImageBuildOptions
  logins: CredentialStore | undefined
  session: BuildKitSession | undefined
  idleTimeoutMs: number
  signal: AbortSignal | undefined
}

type BuildFollower = Awaited<ReturnType<typeof followBuild>>

/** Passes on the progress of either builder, and remembers the step for an error. */
const followBuild = async (operation: string, onProgress?: (line: BuildProgress) => void) => {
  const { createTraceReader } = await import('../buildkit/trace.ts')
  const trace = createTraceReader(operation)
  let step: string | undefined
  const onLine = (line: BuildProgress): void => {
    if (line.stream?.startsWith('Step ')) step = line.stream.trim()
    onProgress?.(line)
  }
  return {
    onLine,
    onStatus: (message: Buffer): void => trace.toLines(message).forEach(onLine),
    classifyError: (message: string) => ({
      code: isNoSuchImage(message) ? ('not-found' as const) : ('bad-request' as const),
      facts: { step: trace.failedStep() ?? step },
    }),
  }
}

const buildWithEngineApi = async (
  { open }: EngineConnection,
  { operation, context, options, logins, session, idleTimeoutMs, signal }: BuildRequest,
  { onLine, onStatus, classifyError }: BuildFollower,
): Promise<string | undefined> => {
  const credentials = await logins?.all()
  const opened = await open({
    operation,
    method: 'POST',
    path: '/build',
    query: toBuildQuery(options, session),
    headers: {
      'Content-Type': 'application/x-tar',
      ...(credentials && { 'X-Registry-Config': encodeAuthHeader(credentials) }),
    },
    ...(!session && options.remote === undefined && { body: context }),
    timeoutMs: idleTimeoutMs,
    signal: session
      ? AbortSignal.any([session.contextFailed, ...(signal ? [signal] : [])])
      : signal,
  })
  let id: string | undefined
  const bytes = withIdleTimeout(opened, idleTimeoutMs)
  for await (const message of readProgress(bytes, operation, classifyError)) {
    if (message['id'] === TRACE_MESSAGE_ID) onStatus(Buffer.from(String(message['aux']), 'base64'))
    else onLine(message)
    id = (message as BuildProgress).aux?.ID ?? id
  }
  return id
}

const buildWithControlApi = async (
  connection: EngineConnection,
  { operation, options, session, idleTimeoutMs, signal }: BuildRequest,
  { onStatus, classifyError }: BuildFollower,
): Promise<string | undefined> => {
  if (!session) throw new DockerError('bad-request', `${operation}: this engine has no BuildKit`)
  const toError = (message: string): DockerError => {
    const { code, facts } = classifyError(message)
    return new DockerError(code, `${operation}: ${message}`, { facts: { ...facts, message } })
  }
  const { solve } = await import('../buildkit/solve.ts')
  const control = { operation, sessionId: session.id, onStatus, toError, idleTimeoutMs, signal }
  return solve(connection, options, control)
}

/** Loaded on demand, since nothing else needs HTTP/2. */
const openSession: typeof import('../buildkit/session.ts').openSession = async (...args) =>
  (await import('../buildkit/session.ts')).openSession(...args)

const toBuildQuery = (options: ImageBuildOptions, session: BuildKitSession | undefined) => {
  const { tag, dockerfile, buildArgs, labels, platform, noCache = false, pull = false } = options
  return {
    version: session || options.buildkit === true ? '2' : undefined,
    session: session?.id,
    remote: options.remote ?? (session && (options.folders ? 'client-session' : session.uploadUrl)),
    t: tag,
    dockerfile,
    buildargs: buildArgs && JSON.stringify(buildArgs),
    labels: labels && JSON.stringify(labels),
    platform,
    target: options.target,
    networkmode: options.network,
    extrahosts: options.extraHosts?.length ? options.extraHosts : undefined,
    cachefrom: options.cacheFrom?.length ? JSON.stringify(options.cacheFrom) : undefined,
    shmsize: options.shmSize,
    ulimits: options.ulimits?.length ? JSON.stringify(options.ulimits) : undefined,
    memory: options.memory,
    nocache: noCache,
    pull,
    rm: true,
    forcerm: true,
  }
}
