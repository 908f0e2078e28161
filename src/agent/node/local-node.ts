import { access, constants } from 'node:fs/promises'
import * as v from 'valibot'
import { defaultNodeName, expandHostPlaceholder } from '../../cluster/membership/member-name.ts'
import { connectDocker, type Docker } from '../../drivers/docker/client.ts'
import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import { createCredentialStore } from '../../drivers/docker/credentials.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { inspectWithNetwork } from '../../drivers/docker/inspect.ts'
import { getSelfContainerId } from '../../drivers/docker/self-container.ts'
import { describeError, SerfnodeError } from '../../lib/errors.ts'
import { writeAtomic } from '../../lib/files.ts'
import { partlyChecked } from '../../lib/json-schemas.ts'
import type { Logger } from '../../lib/log.ts'
import { type Machine, readHardwareId } from '../../lib/machine.ts'
import { readStateFile, salvageWhole } from '../../lib/state-file.ts'
import { pause } from '../../lib/time.ts'
import type { AdvertiseResult } from '../../network/advertise/advertisement.ts'
import type { LocalDnsNode } from '../../network/dns/local-names.ts'
import { swarmTaskSlot } from '../../runtime/labels.ts'
import type { Settings } from '../../spec/types.ts'
import { discardFormerSerf } from '../serf/serf-service.ts'
import { type BootRecord, createBoot, readBoot, saveBoot } from './boot.ts'
import { LOGIN_FILES, OWN_INSPECT_FILE } from './paths.ts'

class NodeError extends SerfnodeError<'no-address'> {}

/** The local Docker engine, and this node's container on it. */
export type LocalEngine = { docker: Docker; socketPath: string; inspect: ContainerInspect }

export const NO_SOCKET =
  'no Docker socket: this node can join a cluster, but cannot run children or find other nodes on this Docker engine; add -v /var/run/docker.sock:/var/run/docker.sock (or, as in 2015, -v /:/host)'

/** Returns the first of `paths` that is readable and writable. */
const findSocket = async (paths: readonly string[]): Promise<string | undefined> => {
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
 * Connects to the engine and inspects this node's container, retrying while the engine is down. A
 * restarted agent uses its predecessor's result instead, because Serf and name resolution must not
 * wait for the engine. Returns undefined if this container does not belong to that engine.
 */
export const connectLocalEngine = async (
  settings: Settings,
  containerId: string | undefined,
  { log, signal }: { log: Logger; signal: AbortSignal },
): Promise<LocalEngine | undefined> => {
  const socketPath = await findSocket(settings.docker_sockets)
  if (socketPath === undefined || containerId === undefined) return undefined
  const docker = connectDocker({ socketPath, logins: createCredentialStore(LOGIN_FILES) })
  for (let hasWarned = false; ; hasWarned = true) {
    try {
      const inspect = await inspectWithoutEnv(
        docker,
        (await getSelfContainerId(docker)) ?? containerId,
      )
      await writeAtomic(OWN_INSPECT_FILE, JSON.stringify(inspect), 0o600).catch(
        (error: unknown) => {
          log.warn(
            { error: describeError(error) },
            'could not save the description of this container',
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
      if (!hasWarned)
        log.warn({ error: describeError(error) }, 'the Docker engine does not answer, trying again')
      const saved = await readOwnInspect()
      if (saved) return { docker, socketPath, inspect: saved }
      await pause(1_000, signal)
      signal.throwIfAborted()
    }
  }
}

const InspectSchema = partlyChecked<ContainerInspect>(
  v.object({
    Id: v.string(),
    ...v.entriesFromList(['Config', 'HostConfig', 'NetworkSettings', 'State'], v.object({})),
  }),
)

export const readOwnInspect = async (
  path = OWN_INSPECT_FILE,
): Promise<ContainerInspect | undefined> =>
  (await readStateFile(path, salvageWhole(InspectSchema))).content

/** Drops the environment, which may hold secrets. */
const inspectWithoutEnv = async (docker: Docker, id: string): Promise<ContainerInspect> => {
  const { Config, ...rest } = await inspectWithNetwork(docker, id)
  return { ...rest, Config: { ...Config, Env: [] } }
}

/** The IP address of this node's container. Undefined on the host network. */
export const containerAddress = (engine: LocalEngine | undefined): string | undefined =>
  Object.values(engine?.inspect.NetworkSettings.Networks ?? {}).find(({ IPAddress }) => IPAddress)
    ?.IPAddress

/** Inside a node, its own name resolves to the container, so that programs can also bind to it. */
export const describeLocalNode = (
  { service_ip }: Pick<Settings, 'service_ip'>,
  { id, name, serf_ip }: BootRecord,
  engine: LocalEngine | undefined,
): LocalDnsNode => {
  const address = containerAddress(engine)
  if (service_ip !== undefined || !address) return { name, address: service_ip ?? serf_ip }
  return { id, name, address }
}

/** Only an address at which other hosts reach the node belongs to the machine. */
export const describeMachine = async ({ host, reach, serf_ip }: BootRecord): Promise<Machine> => ({
  hardware: await readHardwareId(),
  name: host,
  address: reach === 'hosts' ? serf_ip : undefined,
})

/** Inspects this node's container again. */
export const refreshLocalEngine = async (engine: LocalEngine): Promise<LocalEngine> => ({
  ...engine,
  inspect: await inspectWithoutEnv(engine.docker, engine.inspect.Id),
})

const UNKNOWN_HOST_WARNING =
  'this node gets a new name in each new container: only the Docker engine knows the {host} in NODE_NAME'

type LoadBootOptions = {
  now: () => number
  containerId: string | undefined
  /** Returns the host name, or undefined if there is no engine to ask. */
  host(): Promise<string | undefined>
  /** The labels of this node's container. */
  labels?: Readonly<Record<string, string>> | undefined
  /** Determines the advertise address for a node of this name. Called only for a new node. */
  reach(name: string): Promise<AdvertiseResult>
}

/** Loads this node's identity after an agent restart, and creates a new one otherwise. */
export const loadBoot = async (
  settings: Pick<Settings, 'node_name' | 'role' | 'cluster'>,
  { now, containerId, labels = {}, host, reach }: LoadBootOptions,
): Promise<{
  boot: BootRecord
  isAgentRestart: boolean
  warnings: string[]
  /** Releases the ports that are reserved for Serf and the peer channel until they listen. */
  releasePorts(): void
}> => {
  const { content: existing, isDamaged } = await readBoot()
  // The member name changes with the address, and is lost with a damaged record.
  if (existing || isDamaged) await discardFormerSerf(existing?.id)
  if (existing)
    return { boot: existing, isAgentRestart: true, warnings: [], releasePorts: () => {} }
  const startedAt = now()
  const hostName = await host()
  const { node_name, cluster, role } = settings
  const name = node_name
    ? expandHostPlaceholder(node_name, hostName ?? containerId?.slice(0, 6) ?? 'node')
    : defaultNodeName(role, containerId, swarmTaskSlot(labels))
  const { advertisement, warnings, release } = await reach(name)
  const { serf_ip } = advertisement
  if (serf_ip === undefined) {
    throw new NodeError(
      'no-address',
      'this container has no network: connect it to one, or set SERF_IP',
    )
  }
  const fields = {
    ...advertisement,
    name,
    cluster,
    role,
    serf_ip,
    ...(hostName && { host: hostName }),
    ...(isDamaged && { isRenamed: true }),
  }
  const boot = createBoot(fields, startedAt)
  await saveBoot(boot)
  const isHostUnknown = hostName === undefined && node_name?.includes('{host}')
  const allWarnings = isHostUnknown ? [...warnings, UNKNOWN_HOST_WARNING] : warnings
  return { boot, isAgentRestart: false, warnings: allWarnings, releasePorts: release }
}
