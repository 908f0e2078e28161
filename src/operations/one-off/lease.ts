// `run --rm` removes its container even if the client dies, which the engine's AutoRemove does only
// once the command has exited. The client therefore holds a lease: the stdin of a guard process in
// the node of the container's host. If that stdin closes or falls silent, the guard removes the
// container.

import { PassThrough } from 'node:stream'
import { requireHostNode } from '../../connect/nodes/find-host.ts'
import { CLI_PATH } from '../../connect/nodes/nodes.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { deferred } from '../../lib/async.ts'
import { CommandError } from '../../lib/command-error.ts'
import { pause } from '../../lib/time.ts'
import type { StreamingContext } from '../context.ts'
import { listOneOffs, removeOneOffs } from './one-offs.ts'
import type { TargetHost } from './target-host.ts'

const HEARTBEAT = '.'
const RELEASE = '!'
const HEARTBEAT_MS = 5_000
const LEASE_MS = 30_000
/** The engine may still be creating the container that a dead client has asked for. */
const CREATE_GRACE_MS = 10_000
const RENEW_RETRY_MS = 1_000

export type Lease = { release(): void }

type LeaseRequest = {
  target: TargetHost
  slug: string
  /** A network connection can break unnoticed. On a local socket the client may be suspended for long. */
  needsHeartbeats: boolean
}

/** Resolves once the guard is running. A guard that ends with its node is started again. */
export const holdLease = async (request: LeaseRequest): Promise<Lease> => {
  const released = new AbortController()
  const { docker, name, node } = request.target
  let guard = await startGuard(node.Id, request)
  // The node may have been replaced.
  const restart = async () => startGuard((await requireHostNode(docker, name)).Id, request)
  const renew = async (): Promise<void> => {
    while (!released.signal.aborted) {
      await guard.ended
      await pause(RENEW_RETRY_MS, released.signal)
      if (!released.signal.aborted) guard = await restart().catch(() => guard)
    }
  }
  void renew()
  return {
    release: () => {
      released.abort()
      guard.input.end(RELEASE)
    },
  }
}

const startGuard = async (nodeId: string, { target, slug, needsHeartbeats }: LeaseRequest) => {
  const input = new PassThrough()
  const cmd = [CLI_PATH, 'gc', '--one-off', slug]
  const { output } = await target.docker.execStream(nodeId, { cmd, stdin: input })
  const beat = () => input.writable && input.write(HEARTBEAT)
  const timer = needsHeartbeats ? setInterval(beat, HEARTBEAT_MS) : undefined
  if (needsHeartbeats) beat()
  const ready = deferred()
  const read = async (): Promise<void> => {
    let stderr = ''
    for await (const { stream, data } of output) {
      if (stream === 'stdout') ready.resolve()
      else stderr += data.toString()
    }
    const reason = stderr.trim() || 'no answer'
    throw new CommandError('failed', `prepare the removal on ${target.name}: ${reason}`)
  }
  const ended = read()
    .catch(ready.reject)
    .finally(() => clearInterval(timer))
  await ready.promise
  return { input, ended }
}

/** The guard, which runs in the node. */
export const guardOneOff = async (
  docker: Docker,
  slug: string,
  { stdin, out }: Pick<StreamingContext, 'stdin' | 'out'>,
): Promise<void> => {
  await docker.version()
  out.line('ready')
  if ((await awaitLeaseEnd(stdin, LEASE_MS)) === 'released') return
  const remove = async (): Promise<number> => {
    const oneOffs = await listOneOffs(docker, { slug })
    await removeOneOffs(docker, oneOffs, { volumes: true })
    return oneOffs.length
  }
  if ((await remove()) > 0) return
  await pause(CREATE_GRACE_MS)
  await remove()
}

/** The lease can expire only once there has been a heartbeat. */
export const awaitLeaseEnd = async (
  input: AsyncIterable<Uint8Array>,
  leaseMs: number,
): Promise<'released' | 'lost'> => {
  const expired = deferred<'lost'>()
  let timer: NodeJS.Timeout | undefined
  const read = async (): Promise<'released' | 'lost'> => {
    for await (const bytes of input) {
      clearTimeout(timer)
      if (Buffer.from(bytes).includes(RELEASE)) return 'released'
      timer = setTimeout(() => expired.resolve('lost'), leaseMs)
    }
    return 'lost'
  }
  return Promise.race([read().catch(() => 'lost' as const), expired.promise]).finally(() =>
    clearTimeout(timer),
  )
}
