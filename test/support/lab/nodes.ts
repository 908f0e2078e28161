import { connectDocker } from '../../../src/drivers/docker/client.ts'
import { eventually } from '../eventually.ts'
import { IMAGE, SOCKET, TIME_TO_STOP } from '../images.ts'
import { enterNodeCommand } from '../inside.ts'
import { engineSocket } from './engine.ts'
import type { LabHost } from './host.ts'
import { orThrow } from './programs.ts'

export type LabNodeOptions = {
  role: string
  /** More variables. */
  env?: Record<string, string>
  /** More arguments of `docker run`. */
  args?: readonly string[]
}

/** As `serf members -format=json` tells it. */
export type ListedMember = { name: string; address: string; status: string }

/** A node on a host of the lab. */
export type LabNode = {
  host: LabHost
  container: string
  /** `docker exec` on its host. */
  inside(...command: string[]): Promise<string>
  log(): Promise<string>
  /** Serf's word for each member. */
  members(): Promise<ListedMember[]>
  /** What its hosts file says of a name; undefined when nothing. */
  resolved(name: string): Promise<string | undefined>
}

/** Takes up a node that runs already, as after its host was off. */
export const labNode = (host: LabHost, container: string): LabNode => {
  const tryInside = async (...command: string[]) => {
    const engine = connectDocker({ socketPath: engineSocket(await host.pid()), timeoutMs: 20_000 })
    const into = (await enterNodeCommand(engine, container)) ?? ['docker', 'exec', container]
    return host.tryExec([...into, ...command])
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

/** Gossip published by hand, and the host's address told to others: what reach needs by itself. */
export const publishedAt = (host: LabHost): { args: string[]; env: Record<string, string> } => ({
  args: ['-p', '7946:7946', '-p', '7946:7946/udp'],
  env: { SERF_IP: host.address },
})

/** `docker run` on the host; the container has the name of the role. */
export const startNode = async (
  host: LabHost,
  { role, env = {}, args = [] }: LabNodeOptions,
): Promise<LabNode> => {
  const variables = Object.entries({ ROLE: role, ...env }).flatMap(([k, v]) => ['-e', `${k}=${v}`])
  const options = [...TIME_TO_STOP, ...SOCKET, ...variables, ...args]
  await host.docker('run', '-d', '--name', role, ...options, IMAGE)
  return labNode(host, role)
}

/** `alive` or not for each address; a node that was restarted is there with its earlier life too. */
const byAddress = (members: readonly ListedMember[]): Record<string, string> => {
  const found: Record<string, string> = {}
  for (const { address, status } of members) {
    if (found[address] !== 'alive') found[address] = status
  }
  return found
}

const inWords = (statuses: Record<string, string>): string =>
  Object.entries(statuses)
    .sort()
    .map(([address, status]) => `${address} ${status}`)
    .join(', ')

/** Waits until the node's serf has exactly these addresses, in these states. */
export const untilStatuses = (node: LabNode, wanted: Record<string, string>): Promise<void> =>
  eventually(
    async () => {
      const found = inWords(byAddress(await node.members()))
      const text = inWords(wanted)
      if (found !== text) throw new Error(`on ${node.host.name}: ${found}; wanted ${text}`)
    },
    { every: 200 },
  )
