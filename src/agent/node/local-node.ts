import { access, constants } from 'node:fs/promises'
import { defaultNodeName, expandHostPlaceholder } from '../../cluster/membership/member-name.ts'
import { connectDocker, type Docker } from '../../drivers/docker/client.ts'
import type { ContainerInspect, HostConfig } from '../../drivers/docker/container-types.ts'
import { createCredentialStore } from '../../drivers/docker/credentials.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { inspectWithNetwork } from '../../drivers/docker/inspect.ts'
import { getSelfContainerId } from '../../drivers/docker/self-container.ts'
import { describeError, SerfnodeError } from '../../lib/errors.ts'
import { readFileIfExists, writeAtomic } from '../../lib/files.ts'
import type { Logger } from '../../lib/log.ts'
import { pause } from '../../lib/time.ts'
import type { AdvertiseResult } from '../../network/advertise/advertisement.ts'
import type { LocalDnsNode } from '../../network/dns/local-names.ts'
import { swarmTaskSlot } from '../../runtime/swarm-task.ts'
import type { Settings } from '../../spec/types.ts'
import { type BootRecord, createBoot, readBoot, saveBoot } from './boot.ts'
import { LOGIN_FILES, OWN_INSPECT_FILE } from './paths.ts'

export class NodeError extends SerfnodeError<'no-address' | 'setting'> {}

/** The engine and the own container on it. */
export type LocalEngine = { docker: Docker; socketPath: string; inspect: ContainerInspect }

export const NO_SOCKET =
  'no Docker socket: this node can join a cluster, but cannot run children or find other nodes on this Docker engine; add -v /var/run/docker.sock:/var/run/docker.sock (or, as in 2015, -v /:/host)'

/** The first socket that is there, undefined when there is none. */
export const findSocket = async (paths: readonly string[]): Promise<string | undefined> => {
  for (const path of paths) {
    const usable = await access(path, constants.R_OK | constants.W_OK).then(
      () => true,
      () => false,
    )
    if (usable) return path
  }
  return undefined
}

/**
 * The engine, and the own container on it; retries while the engine does not answer. An agent that was
 * only restarted then goes on with what its predecessor saw, because serf and the names must not wait
 * for the engine. Undefined when this container is not one of that engine.
 */
export const connectLocalEngine = async (
  settings: Settings,
  containerId: string | undefined,
  { log, signal }: { log: Logger; signal: AbortSignal },
): Promise<LocalEngine | undefined> => {
  const socketPath = await findSocket(settings.docker_sockets)
  if (socketPath === undefined || containerId === undefined) return undefined
  const docker = connectDocker({ socketPath, logins: createCredentialStore(LOGIN_FILES) })
  for (let said = false; ; said = true) {
    try {
      const inspect = await inspectWithoutEnv(
        docker,
        (await getSelfContainerId(docker)) ?? containerId,
      )
      await writeAtomic(OWN_INSPECT_FILE, JSON.stringify(inspect), 0o600).catch(
        (error: unknown) => {
          log.warn(
            { error: describeError(error) },
            'could not save the description of the own container',
          )
        },
      )
      return { docker, socketPath, inspect }
    } catch (error) {
      if (isDockerError(error, 'not-found')) {
        log.warn(
          { socket: socketPath },
          'the Docker engine at the socket does not know this container',
        )
        return undefined
      }
      if (!said)
        log.warn({ error: describeError(error) }, 'the Docker engine does not answer, trying again')
      const noted = await readFileIfExists(OWN_INSPECT_FILE)
      if (noted !== undefined) return { docker, socketPath, inspect: JSON.parse(noted) }
      await pause(1_000, signal)
      signal.throwIfAborted()
    }
  }
}

/** Without the environment, which may hold secrets. */
const inspectWithoutEnv = async (docker: Docker, id: string): Promise<ContainerInspect> => {
  const { Config, ...rest } = await inspectWithNetwork(docker, id)
  return { ...rest, Config: { ...Config, Env: [] } }
}

/** Where the own container is for itself; undefined on the host's network. */
export const containerAddress = (engine: LocalEngine | undefined): string | undefined =>
  Object.values(engine?.inspect.NetworkSettings.Networks ?? {}).find(({ IPAddress }) => IPAddress)
    ?.IPAddress

/** This node as its programs know it: by its own name they reach, and listen at, the container itself. */
export const describeLocalNode = (
  { service_ip }: Pick<Settings, 'service_ip'>,
  { id, name, serf_ip }: BootRecord,
  engine: LocalEngine | undefined,
): LocalDnsNode => {
  const address = containerAddress(engine)
  if (service_ip !== undefined || !address) return { name, address: service_ip ?? serf_ip }
  return { id, name, address }
}

/** How the engine logs a container that says nothing about it, but no file of it grows for ever. */
export const defaultLogConfig = ({ HostConfig }: ContainerInspect): HostConfig['LogConfig'] => {
  const { Type = '', Config } = HostConfig.LogConfig ?? {}
  if (Type !== 'json-file') return undefined
  return { Type, Config: { 'max-size': '10m', 'max-file': '3', ...Config } }
}

/** The own container as it is now. */
export const refreshLocalEngine = async (engine: LocalEngine): Promise<LocalEngine> => ({
  ...engine,
  inspect: await inspectWithoutEnv(engine.docker, engine.inspect.Id),
})

const NO_HOST =
  'this node gets a new name in each new container: only the Docker engine knows the {host} in NODE_NAME'

export type LoadBootOptions = {
  now: () => number
  containerId: string | undefined
  /** The name of the host; undefined: there is no engine to tell it. */
  host(): Promise<string | undefined>
  /** The labels of the own container. */
  labels?: Readonly<Record<string, string>> | undefined
  /** Finds out how a node of this name is reached; called only when the node is new. */
  reach(name: string): Promise<AdvertiseResult>
}

/** Who this node is: the same as before when only the agent was restarted, otherwise new. */
export const loadBoot = async (
  settings: Pick<Settings, 'node_name' | 'role' | 'cluster'>,
  { now, containerId, labels = {}, host, reach }: LoadBootOptions,
): Promise<{
  boot: BootRecord
  isAgentRestart: boolean
  warnings: string[]
  /** Frees the ports of serf and the peer channel, which are kept until both listen there. */
  releasePorts(): void
}> => {
  const before = await readBoot()
  if (before) return { boot: before, isAgentRestart: true, warnings: [], releasePorts: () => {} }
  const startedAt = now()
  const hostName = await host()
  const { node_name, role: of } = settings
  const name = node_name
    ? expandHostPlaceholder(node_name, hostName ?? containerId?.slice(0, 6) ?? 'node')
    : defaultNodeName(of, containerId, swarmTaskSlot(labels))
  const { own, warnings, release } = await reach(name)
  const { serf_ip } = own
  if (serf_ip === undefined) {
    throw new NodeError(
      'no-address',
      'this container has no network: connect it to one, or set SERF_IP',
    )
  }
  const { cluster, role } = settings
  const known = { ...own, name, cluster, role, serf_ip, ...(hostName && { host: hostName }) }
  const boot = createBoot(known, startedAt)
  await saveBoot(boot)
  const isUnknown = hostName === undefined && node_name?.includes('{host}')
  const all = isUnknown ? [...warnings, NO_HOST] : warnings
  return { boot, isAgentRestart: false, warnings: all, releasePorts: release }
}
