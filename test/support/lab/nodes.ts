import { connectDocker } from '../../../src/drivers/docker/client.ts'
import { eventually } from '../eventually.ts'
import { IMAGE, SOCKET, TIME_TO_STOP } from '../images.ts'
import { enterNodeCommand } from '../inside.ts'
import { engineSocket } from './engine.ts'
import type { LabHost } from './host.ts'
import { orThrow } from './programs.ts'

export type LabNodeOptions = {
  role: string
  /** More environment variables. */
  env?: Record<string, string>
  /** More arguments of `docker run`. */
  args?: readonly string[]
}

/** From `serf members -format=json`. */
export type ListedMember = { name: string; address: string; status: string }

/** A node on a host of the lab. */
export type LabNode = {
  host: LabHost
  container: string
  /** Runs a program in the node, like `docker exec` on its host. */
  inside(...command: string[]): Promise<string>
  log(): Promise<string>
  /** The members as Serf lists them. */
  members(): Promise<ListedMember[]>
  /** The address of a name in its hosts file, if any. */
  resolved(name: string): Promise<string | undefined>
}

/** Wraps a node that already exists, for example after its host rebooted. */
export const labNode = (host: LabHost, container: string): LabNode => {
  const tryInside = async (...command: string[]) => {
    const engine = connectDocker({ socketPath: engineSocket(await host.pid()), timeoutMs: 20_000 })
    const prefix = (await enterNodeCommand(engine, container)) ?? ['docker', 'exec', container]
    return host.tryExec([...prefix, ...command])
  }
  const inside = async (...command: string[]) =>
    orThrow(`in ${container}: ${command.join(' ')}`, await tryInside(...command)).trim()
  return {
    host,
    container,
    inside,
    log: () => host.docker('logs', container),
    members: async () => {
      const { members } = JSON.parse(await inside('serf', 'members', '-format=json')) as {
        members: { name: string; addr: string; status: string }[]
      }
      return members.map(({ name, addr, status }) => {
        return { name, address: addr.split(':')[0] ?? addr, status }
      })
    },
    resolved: async (name) => {
      const { code, stdout } = await tryInside('getent', '-s', 'files', 'hosts', name)
      return code === 0 ? stdout.split(/\s+/)[0] : undefined
    },
  }
}

/** Publishes the gossip port and advertises the host's address manually, instead of through a relay. */
export const publishedAt = (host: LabHost): { args: string[]; env: Record<string, string> } => ({
  args: ['-p', '7946:7946', '-p', '7946:7946/udp'],
  env: { SERF_IP: host.address },
})

/** Starts a node with `docker run`. The container is named after the role. */
export const startNode = async (
  host: LabHost,
  { role, env = {}, args = [] }: LabNodeOptions,
): Promise<LabNode> => {
  const variables = Object.entries({ ROLE: role, ...env }).flatMap(([name, value]) => [
    '-e',
    `${name}=${value}`,
  ])
  const options = [...TIME_TO_STOP, ...SOCKET, ...variables, ...args]
  await host.docker('run', '-d', '--name', role, ...options, IMAGE)
  return labNode(host, role)
}

/** The status at each address. `alive` wins, because a restarted node is also listed under its old id. */
const byAddress = (members: readonly ListedMember[]): Record<string, string> => {
  const statuses: Record<string, string> = {}
  for (const { address, status } of members) {
    if (statuses[address] !== 'alive') statuses[address] = status
  }
  return statuses
}

const formatStatuses = (statuses: Record<string, string>): string =>
  Object.entries(statuses)
    .sort()
    .map(([address, status]) => `${address} ${status}`)
    .join(', ')

/** Waits until the node's Serf lists exactly these addresses, with these statuses. */
export const untilStatuses = (node: LabNode, expected: Record<string, string>): Promise<void> =>
  eventually(
    async () => {
      const actual = formatStatuses(byAddress(await node.members()))
      const text = formatStatuses(expected)
      if (actual !== text) throw new Error(`on ${node.host.name}: ${actual}; wanted ${text}`)
    },
    { every: 200 },
  )
