import type { TaskStatus } from '../../src/spec/task/status.ts'
import { docker, tryDocker } from './docker.ts'
import { eventually } from './eventually.ts'
import { inside, tryInside } from './inside.ts'

/** What a node says, both streams; a node that was removed says nothing. */
export const readLog = async (node: string): Promise<string> => {
  const { stdout, stderr } = await tryDocker(['logs', node])
  return stdout + stderr
}

/** Waits until the node has said it, and gives all that it has said. */
export const untilLogged = (node: string, what: RegExp): Promise<string> =>
  eventually(
    async () => {
      const log = await readLog(node)
      if (!what.test(log)) throw new Error(`${node} has not said ${what}:\n${log}`)
      return log
    },
    { every: 100 },
  )

/**
 * Waits until the agent of a node follows its serf anew after `deed`, which ends one of them. What is
 * raised before, nobody there hears.
 */
export const untilReconnected = async (node: string, deed: () => Promise<void>): Promise<void> => {
  const timesUp = async () => countLines(await readLog(node), /serf is up/)
  const before = await timesUp()
  await deed()
  await eventually(async () => {
    if ((await timesUp()) <= before) throw new Error(`the serf of ${node} is not up again`)
  })
}

/** How many lines of the log match. */
export const countLines = (log: string, what: RegExp): number =>
  log.split('\n').filter((line) => what.test(line)).length

/** A container that has just been restarted still has the status of its last life, but no supervisor. */
const STATUS = 's6-svok /run/service/agent && cat /run/serfnode/status.json'

/** A child as the node's status tells it. */
export const readChildStatus = async (node: string, child: string): Promise<TaskStatus> => {
  const status = JSON.parse(await inside(node, 'sh', '-c', STATUS))
  const found = status.children.find(({ name }: TaskStatus) => name === child)
  if (!found) throw new Error(`${node} has no child ${child}`)
  return found
}

export const untilChild = (
  node: string,
  child: string,
  expected: Partial<TaskStatus>,
): Promise<TaskStatus> =>
  eventually(
    async () => {
      const found = await readChildStatus(node, child)
      for (const [key, value] of Object.entries(expected)) {
        if (JSON.stringify(found[key as keyof TaskStatus]) !== JSON.stringify(value)) {
          throw new Error(`wanted ${key} ${JSON.stringify(value)}, saw ${JSON.stringify(found)}`)
        }
      }
      return found
    },
    { every: 100 },
  )

/** What a node's supervisor keeps. */
export type NodeService = 'agent' | 'serf' | 'dns' | 'dns-zone'

/** The pid, inside the node, of one of its services; throws while it is down. */
export const servicePid = async (node: string, service: NodeService): Promise<string> => {
  const pid = await inside(node, 's6-svstat', '-o', 'pid', `/run/service/${service}`)
  if (!/^[1-9]\d*$/.test(pid)) throw new Error(`${service} of ${node} is down`)
  return pid
}

/** Kills services with SIGKILL, all at once, and waits until their supervisor has them up again. */
export const killServices = async (
  node: string,
  ...services: readonly NodeService[]
): Promise<void> => {
  const before = await Promise.all(services.map((service) => servicePid(node, service)))
  await inside(node, 'sh', '-c', `kill -9 ${before.join(' ')}`)
  await eventually(async () => {
    for (const [at, service] of services.entries()) {
      if ((await servicePid(node, service)) === before[at]) throw new Error(`old ${service}`)
    }
  })
}

/** Whether a path is there in a container. */
export const hasPath = async (container: string, path: string): Promise<boolean> =>
  (await tryInside(container, 'test', '-e', path)).code === 0

/** Names of the network interfaces in a container. */
export const listInterfaces = async (container: string): Promise<string[]> => {
  const table = await inside(container, 'cat', '/proc/net/dev')
  return table.split('\n').flatMap((line) => /^\s*([\w@]+):/.exec(line)?.[1] ?? [])
}

/** What makes a container the same one that was never restarted. */
export const containerFingerprint = (container: string): Promise<string> =>
  docker('inspect', '-f', '{{.Id}} {{.State.Pid}} {{.State.StartedAt}}', container)

export const containerId = (container: string): Promise<string> =>
  docker('inspect', '-f', '{{.Id}}', container)
