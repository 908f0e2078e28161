import { hostname } from 'node:os'
import type { EngineInfo } from '../../drivers/docker/api/system.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import type { ContainerCreate } from '../../drivers/docker/container-types.ts'
import { isMountRefused } from '../../drivers/docker/diagnose.ts'
import type { EngineAddress } from '../../drivers/docker/endpoint/address.ts'
import { readFirstLogLine, runHelper } from '../../drivers/docker/helpers/lifecycle.ts'
import { CommandError } from '../../lib/command-error.ts'
import { deadlineSignal } from '../../lib/time.ts'
import { LABEL } from '../../runtime/labels.ts'
import { DEFAULT_DOCKER_SOCKET, findHostSocketPath } from './host-path.ts'
import { hasSecurityMode, nodeSecurityOptions } from './security-modes.ts'

/** What a node's container needs to use its engine. `socketMount` is in the syntax of `-v`. */
type EngineAccess = { socketMount: string; securityOpt?: string[] }

/** Throws CommandError if a node of `image` could not use the engine. */
export const findEngineAccess = async (
  docker: Docker,
  { address, engine, image }: { address: EngineAddress; engine: EngineInfo; image: string },
  signal: AbortSignal,
): Promise<EngineAccess> => {
  const path = await findHostSocketPath(docker, address)
  const security = nodeSecurityOptions(engine)
  const isCertain = isSocketPathCertain({ path, address, engine, clientName: hostname() })
  const candidates = [...new Set([path, DEFAULT_DOCKER_SOCKET])]
  for (const socket of candidates) {
    if (isCertain || (await reachesEngine(docker, { socket, image, ...security }, signal)))
      return { socketMount: `${socket}:${DEFAULT_DOCKER_SOCKET}`, ...security }
  }
  throw new CommandError(
    'failed',
    `start a node on ${engine.Name}: a container there does not reach its Docker engine at ${candidates.join(' or ')}`,
    {
      hint: 'run serfnode on that machine, or name its socket: --host ssh://USER@HOST/run/user/1000/docker.sock',
    },
  )
}

type SocketFacts = {
  path: string
  address: EngineAddress
  engine: Pick<EngineInfo, 'Name' | 'SecurityOptions'>
  clientName: string
}

/** A socket that is forwarded from a VM or by ssh has another path on the engine's machine. */
export const isSocketPathCertain = ({
  path,
  address,
  engine,
  clientName,
}: SocketFacts): boolean => {
  if (path === DEFAULT_DOCKER_SOCKET) return !hasSecurityMode(engine, 'rootless')
  const isClientPath = address.type === 'unix' && address.path === path
  return !isClientPath || engine.Name === clientName
}

const PROBE_TIMEOUT_MS = 30_000
/** Asks for its own container, which no other engine knows. */
const PROBE = `require('http')
  .get({ socketPath: '/engine.sock', path: '/containers/' + require('os').hostname() + '/json' })
  .on('response', (response) => console.log(String(response.resume().statusCode)))
  .on('error', (error) => console.log(error.code))`

/** It has to connect: a VM that shares the home folder may see the client's socket as a dead file. */
const reachesEngine = async (
  docker: Docker,
  { socket, image, securityOpt }: { socket: string; image: string; securityOpt?: string[] },
  signal: AbortSignal,
): Promise<boolean> => {
  const config: ContainerCreate = {
    Image: image,
    User: '0:0',
    Entrypoint: ['/usr/local/bin/node', '-e', PROBE],
    Labels: { [LABEL.helper]: 'reading' },
    HostConfig: {
      NetworkMode: 'none',
      // Unlike `Binds`, this creates no folder at a path that does not exist.
      Mounts: [{ Type: 'bind', Source: socket, Target: '/engine.sock' }],
      LogConfig: { Type: 'json-file' },
      ...(securityOpt && { SecurityOpt: securityOpt }),
    },
  }
  const readStatus = (id: string) =>
    readFirstLogLine(docker, id, deadlineSignal(PROBE_TIMEOUT_MS, signal))
  try {
    return (await runHelper(docker, { config, removesVolumes: true }, readStatus)) === '200'
  } catch (error) {
    if (isMountRefused(error, socket)) return false
    throw error
  }
}
