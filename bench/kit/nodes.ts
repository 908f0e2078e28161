import { docker, TEST_LABEL } from '../../test/support/docker.ts'
import { BASE } from '../../test/support/images.ts'
import { findHostsFile, lookupAddress } from './hosts-file.ts'
import type { ScenarioContext } from './scenario.ts'
import { until } from './until.ts'

/** A child that exits as soon as it is stopped. PLAIN_ARGS is the same as a plain container. */
export const CHILD = { image: BASE, command: 'sleep 1d', init: true }
const PLAIN_ARGS = ['--init', BASE, 'sleep', '1d']

export const nodeFile = (...children: string[]): string =>
  JSON.stringify({ children: children.map((name) => ({ [name]: CHILD })) })

export type RunningNode = { role: string; container: string; child: string; hostsFile: string }

/** Starts nodes with one child each, and resolves when they all know each other. */
export const startNodes = async (
  { cluster, signal }: Pick<ScenarioContext, 'cluster' | 'signal'>,
  roles: readonly string[],
  yml = nodeFile('app'),
): Promise<RunningNode[]> => {
  const nodes: RunningNode[] = []
  for (const role of roles) {
    const container = await cluster.start(role, { role, yml })
    const hostsFile = await findHostsFile(container)
    nodes.push({ role, container, child: cluster.child(role, 'app'), hostsFile })
  }
  const knowsAllRoles = ({ hostsFile }: RunningNode) =>
    roles.every((role) => lookupAddress(hostsFile, role))
  await until('the nodes know each other', () => nodes.every(knowsAllRoles) || undefined, {
    signal,
    withinMs: 60_000,
    everyMs: 50,
  })
  return nodes
}

/** Runs the child's image with `docker run -d`, without a node. */
export const runPlain = async (
  { cluster }: ScenarioContext,
  name: string,
  ...args: string[]
): Promise<string> => {
  const container = cluster.container(name)
  const label = ['--label', `${TEST_LABEL}=${cluster.cluster}`]
  await docker('run', '-d', '--name', container, ...label, ...args, ...PLAIN_ARGS)
  return container
}

export const removeContainers = (...containers: string[]): Promise<string> =>
  docker('rm', '-fv', ...containers)
