import type { TaskStatus } from '../../src/spec/task/status.ts'
import { docker, tryDocker } from './docker.ts'
import { eventually } from './eventually.ts'
import { inside, tryInside } from './inside.ts'

/** The stdout and stderr of a node. A removed node has no log. */
export const readLog = async (node: string): Promise<string> => {
  const { stdout, stderr } = await tryDocker(['logs', node])
  return stdout + stderr
}

/** Waits until the node's log matches, and returns the whole log. */
export const untilLogged = (node: string, pattern: RegExp): Promise<string> =>
  eventually(
    async () => {
      const log = await readLog(node)
      if (!pattern.test(log)) throw new Error(`${node} has not logged ${pattern}:\n${log}`)
      return log
    },
    { every: 100 },
  )

/**
 * Waits until the agent has reconnected to Serf after `action`, which kills one of them. The node misses
 * events that are sent before that.
 */
export const untilReconnected = async (
  node: string,
  action: () => Promise<void>,
): Promise<void> => {
  const countConnects = async () => countLines(await readLog(node), /serf is up/)
  const before = await countConnects()
  await action()
  await eventually(async () => {
    if ((await countConnects()) <= before) throw new Error(`the serf of ${node} is not up again`)
  })
}

/** How many lines of the log match. */
export const countLines = (log: string, pattern: RegExp): number =>
  log.split('\n').filter((line) => pattern.test(line)).length

/** A container that has just restarted still has its previous status file, but no supervisor yet. */
const STATUS = 's6-svok /run/service/agent && cat /run/serfnode/status.json'

/** The status of a child, from the node's status file. */
export const readChildStatus = async (node: string, child: string): Promise<TaskStatus> => {
  const status = JSON.parse(await inside(node, 'sh', '-c', STATUS))
  const childStatus = status.children.find(({ name }: TaskStatus) => name === child)
  if (!childStatus) throw new Error(`${node} has no child ${child}`)
  return childStatus
}

export const untilChild = (
  node: string,
  child: string,
  expected: Partial<TaskStatus>,
): Promise<TaskStatus> =>
  eventually(
    async () => {
      const actual = await readChildStatus(node, child)
      for (const [key, value] of Object.entries(expected)) {
        if (JSON.stringify(actual[key as keyof TaskStatus]) !== JSON.stringify(value)) {
          throw new Error(`wanted ${key} ${JSON.stringify(value)}, saw ${JSON.stringify(actual)}`)
        }
      }
      return actual
    },
    { every: 100 },
  )

/** The services of a node's supervisor. */
type NodeService = 'agent' | 'serf' | 'dns' | 'dns-zone'

/** The pid of a service inside the node. Throws while it is down. */
export const servicePid = async (node: string, service: NodeService): Promise<string> => {
  const pid = await inside(node, 's6-svstat', '-o', 'pid', `/run/service/${service}`)
  if (!/^[1-9]\d*$/.test(pid)) throw new Error(`${service} of ${node} is down`)
  return pid
}

/** Kills services with SIGKILL, all at once, and waits until the supervisor has restarted them. */
export const killServices = async (
  node: string,
  ...services: readonly NodeService[]
): Promise<void> => {
  const before = await Promise.all(services.map((service) => servicePid(node, service)))
  await inside(node, 'sh', '-c', `kill -9 ${before.join(' ')}`)
  await eventually(async () => {
    for (const [index, service] of services.entries()) {
      if ((await servicePid(node, service)) === before[index]) throw new Error(`old ${service}`)
    }
  })
}

/** Whether a path exists in a container. */
export const hasPath = async (container: string, path: string): Promise<boolean> =>
  (await tryInside(container, 'test', '-e', path)).code === 0

/** Names of the network interfaces in a container. */
export const listInterfaces = async (container: string): Promise<string[]> => {
  const table = await inside(container, 'cat', '/proc/net/dev')
  return table.split('\n').flatMap((line) => /^\s*([\w@]+):/.exec(line)?.[1] ?? [])
}

/** A string that changes when the container is restarted or recreated. */
export const containerFingerprint = (container: string): Promise<string> =>
  docker('inspect', '-f', '{{.Id}} {{.State.Pid}} {{.State.StartedAt}}', container)

export const containerId = (container: string): Promise<string> =>
  docker('inspect', '-f', '{{.Id}}', container)
