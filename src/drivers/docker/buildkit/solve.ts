// Builds through BuildKit's own API. Unlike /build, it takes named
// contexts, entitlements, cache exports, attestations and several platforms.
//
//   SolveRequest { 1: ref, 3: exporter, 4: its attributes, 5: session, 6: frontend,
//                  7: its attributes, 8: { 4: cache exports, 5: cache imports }, 9: entitlements }
import { randomUUID } from 'node:crypto'
import type { ClientHttp2Session } from 'node:http2'
import { pause } from '../../../lib/time.ts'
import type { BuildCache, ImageBuildOptions } from '../api/build-options.ts'
import type { EngineConnection } from '../transport/connection.ts'
import { createDeadline } from '../transport/deadline.ts'
import { timeoutError } from '../transport/request.ts'
import { toConnectionError } from '../transport/wire-errors.ts'
import { CONTROL, connectControl } from './control.ts'
import { callGrpc, GrpcError } from './grpc.ts'
import {
  getMap,
  getMessages,
  type ProtobufFields,
  readFields,
  writeBytes,
  writeMap,
} from './protobuf.ts'

type SolveControl = {
  operation: string
  sessionId: string
  /** Receives each StatusResponse. */
  onStatus(message: Buffer): void
  /** Converts the message of a failed build. */
  toError(message: string): Error
  idleTimeoutMs: number
  signal: AbortSignal | undefined
}

const HOST_GATEWAY_LABEL = 'org.mobyproject.buildkit.worker.moby.host-gateway-ip'
/** The last status messages may follow the result. A build that never began has none. */
const STATUS_GRACE_MS = 2_000

const withPrefix = (prefix: string, map: Readonly<Record<string, string>> = {}) =>
  Object.fromEntries(Object.entries(map).map(([key, value]) => [`${prefix}${key}`, value]))

const cacheImports = ({ cacheFrom = [] }: ImageBuildOptions): BuildCache[] =>
  cacheFrom.map((ref) => ({ type: 'registry', attributes: { ref } }))

/** The options of the Dockerfile frontend. */
const frontendAttributes = (
  options: ImageBuildOptions,
  hostGateway: string,
): Record<string, string> => {
  const { contexts = {}, noCacheStages = [], attestations } = options.advanced ?? {}
  const caches = cacheImports(options).map((cache) => ({
    Type: cache.type,
    Attrs: cache.attributes,
  }))
  const optional = {
    context: options.remote,
    dockerfilekey: options.remote && options.folders?.['dockerfile'] && 'dockerfile',
    filename: options.dockerfile,
    target: options.target,
    platform: options.platform,
    'image-resolve-mode': options.pull && 'pull',
    'force-network-mode': options.network !== 'default' && options.network,
    'add-hosts': options.extraHosts
      ?.map((entry) => entry.replace(':', '=').replace(/=host-gateway$/, `=${hostGateway}`))
      .join(),
    'shm-size': options.shmSize?.toString(),
    ulimit: options.ulimits?.map(({ Name, Soft, Hard }) => `${Name}=${Soft}:${Hard}`).join(),
    'no-cache': noCacheStages.join(),
    'cache-imports': caches.length > 0 && JSON.stringify(caches),
    // Makes a frontend without named contexts fail, instead of pulling images of their names.
    'frontend.caps': Object.keys(contexts).length > 0 && 'moby.buildkit.frontend.contexts+forward',
  }
  return {
    ...Object.fromEntries(Object.entries(optional).filter(([, value]) => value)),
    ...(options.noCache && { 'no-cache': '' }),
    ...withPrefix('build-arg:', options.buildArgs),
    ...withPrefix('label:', options.labels),
    ...withPrefix('context:', contexts),
    ...withPrefix('attest:', attestations),
  }
}

const encodeCaches = (field: number, caches: readonly BuildCache[] = []): Buffer[] =>
  caches.map(({ type, attributes }) =>
    writeBytes(field, writeBytes(1, type), writeMap(2, attributes)),
  )

const encodeSolveRequest = (
  options: ImageBuildOptions,
  { ref, sessionId, hostGateway }: Record<'ref' | 'sessionId' | 'hostGateway', string>,
): Buffer => {
  const { entitlements = [], cacheExports } = options.advanced ?? {}
  const granted = new Set([
    ...entitlements,
    ...(options.network === 'host' ? ['network.host'] : []),
  ])
  return Buffer.concat([
    writeBytes(1, ref),
    writeBytes(3, 'moby'),
    writeMap(4, { name: options.tag }),
    writeBytes(5, sessionId),
    writeBytes(6, 'dockerfile.v0'),
    writeMap(7, frontendAttributes(options, hostGateway)),
    writeBytes(8, ...encodeCaches(4, cacheExports), ...encodeCaches(5, cacheImports(options))),
    ...[...granted].map((entitlement) => writeBytes(9, entitlement)),
  ])
}

const callUnary = async (
  client: ClientHttp2Session,
  method: string,
  request: Buffer,
): Promise<ProtobufFields> => {
  let response: ProtobufFields = {}
  for await (const message of callGrpc(client, `${CONTROL}/${method}`, request))
    response = readFields(message)
  return response
}

/** What `host-gateway` stands for. An engine that does not say rejects the word itself. */
const findHostGateway = async (client: ClientHttp2Session): Promise<string> => {
  const [worker = {}] = getMessages(await callUnary(client, 'ListWorkers', Buffer.alloc(0)), 1)
  return getMap(worker, 2)[HOST_GATEWAY_LABEL] ?? 'host-gateway'
}

/** Resolves to the id of the image. Closing the connection, as an abort does, cancels the build. */
export const solve = async (
  engine: EngineConnection,
  options: ImageBuildOptions,
  { operation, sessionId, onStatus, toError, idleTimeoutMs, signal }: SolveControl,
): Promise<string | undefined> => {
  const { client, close } = await connectControl(engine, { operation, signal })
  const deadline = createDeadline(client, (ms) => timeoutError(operation, ms), signal)
  const ref = randomUUID()
  const followStatus = async (): Promise<void> => {
    for await (const message of callGrpc(client, `${CONTROL}/Status`, writeBytes(1, ref))) {
      deadline.reset(idleTimeoutMs)
      onStatus(message)
    }
  }
  const finished = new AbortController()
  try {
    deadline.reset(idleTimeoutMs)
    const request = encodeSolveRequest(options, {
      ref,
      sessionId,
      hostGateway: await findHostGateway(client),
    })
    // The result of the build says what went wrong; its progress is only for display.
    const status = followStatus().catch(() => {})
    const response = await callUnary(client, 'Solve', request).finally(() =>
      Promise.race([status, pause(STATUS_GRACE_MS, finished.signal)]),
    )
    return getMap(response, 1)['containerimage.digest']
  } catch (error) {
    if (error instanceof GrpcError) throw toError(error.message)
    throw toConnectionError(operation, error, { at: 'BuildKit', signal })
  } finally {
    finished.abort()
    deadline.end()
    close()
  }
}
