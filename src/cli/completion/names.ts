import { createHostClient } from '../../connect/api/host-client.ts'
import { findHostNode } from '../../connect/nodes/find-host.ts'
import { isNode, primaryContainerName } from '../../connect/nodes/nodes.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { pause } from '../../lib/time.ts'
import { LABEL } from '../../runtime/labels.ts'
import type { CommandContext } from '../command.ts'

/** Short, since the user waits for the completion. */
const DEADLINE_MS = 1_000

// The shell would execute a `$(...)` in a completion, and a label may contain anything.
const SAFE_NAME = /^[\w.-]+(\/[\w.-]+)?$/

/**
 * The names that `serfnode __complete` prints: node containers, also NODE/CHILD for `targets`, the
 * cluster's `services`, or `contexts`. Returns nothing if the engine fails or is slow.
 */
export const completeNames = async (
  kind: string | undefined,
  context: Pick<CommandContext, 'docker' | 'env' | 'signal'>,
): Promise<string[]> => {
  const { env, signal } = context
  if (kind === 'contexts') return contextNames(env)
  const listNames = async (): Promise<string[]> => {
    const docker = await context.docker()
    const names = kind === 'services' ? serviceNames(docker, signal) : nodeNames(docker, kind)
    return (await names).filter((name) => SAFE_NAME.test(name))
  }
  const timeout = pause(DEADLINE_MS, signal).then((): string[] => [])
  // Ignore errors: a message in the middle of a command line helps nobody.
  return Promise.race([listNames().catch((): string[] => []), timeout])
}

const nodeNames = async (docker: Docker, kind: string | undefined): Promise<string[]> => {
  const containers = await docker.listContainers({ all: true })
  return containers.filter(isNode).flatMap((node) => {
    const name = primaryContainerName(node)
    const children = containers.filter(({ Labels }) => Labels[LABEL.owner] === node.Id)
    const targets = children.map(({ Labels }) => `${name}/${Labels[LABEL.child]}`)
    return kind === 'targets' ? [name, ...targets] : [name]
  })
}

const serviceNames = async (docker: Docker, signal: AbortSignal): Promise<string[]> => {
  const node = await findHostNode(docker)
  const services = node ? await createHostClient(docker, node.Id, signal).services() : []
  return [...new Set(services.map(({ name }) => name))]
}

const contextNames = async (env: CommandContext['env']): Promise<string[]> => {
  const { listEngines } = await import('../../drivers/docker/endpoint/resolve.ts')
  const { found } = await listEngines(env)
  const { listClusterNames } = await import('../../connect/clusters/cluster-store.ts')
  const names = [...found.map(({ name }) => name), ...(await listClusterNames(env))]
  return names.filter((name) => SAFE_NAME.test(name))
}
