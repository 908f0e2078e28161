import { randomBytes } from 'node:crypto'
import { connectDocker, type HostConfig } from '../../src/drivers/docker/client.ts'
import type { ParentNode } from '../../src/runtime/children/parent-node.ts'
import {
  type SuperviseChildrenOptions,
  superviseChildren,
} from '../../src/runtime/children/supervise-children.ts'
import type { RuntimeDocker } from '../../src/runtime/docker.ts'
import { removeFileVolume } from '../../src/runtime/files/file-volume.ts'
import { borrowedVolumes, inheritedVolumes } from '../../src/runtime/labels.ts'
import { findLeftoverVolumes } from '../../src/runtime/volumes/leftover-volumes.ts'
import { removeVolumeIfFree } from '../../src/runtime/volumes/remove-volume.ts'
import type { TaskStatus } from '../../src/spec/task/status.ts'
import type { ChildSettings } from '../../src/spec/types.ts'
import { eventually } from '../support/eventually.ts'
import { recordingLogger } from '../support/recording-logger.ts'
import { childSettings } from './child-settings.ts'

export const docker = connectDocker({ socketPath: '/var/run/docker.sock', timeoutMs: 60_000 })
export const TEST_LABELS = { 'io.serfnode.test': '1' }

/** A child with a real image that exits on SIGTERM. */
export const sleeper = (name: string, rest: Partial<ChildSettings> = {}): ChildSettings =>
  childSettings(name, { init: true, stop_grace_period: 2000, labels: TEST_LABELS, ...rest })

const running = new Set<AbortController>()

/**
 * Aborts leftover supervisors, and removes a suite's nodes and children, including those of a
 * killed run.
 */
export const sweep = async (suite: string): Promise<void> => {
  for (const control of running) control.abort()
  const containers = await docker.listContainers({ all: true, labels: ['io.serfnode.test'] })
  const ofSuite = containers.filter(
    ({ Names, Labels }) =>
      Names[0]?.includes(`sntest-${suite}-`) || Labels['io.serfnode.cluster'] === cluster(suite),
  )
  for (const { Id, Labels } of ofSuite) {
    await docker.removeContainer(Id, { force: true, volumes: true }).catch(() => {})
    await removeFileVolume(docker, Labels)
    const volumes = [...borrowedVolumes(Labels), ...inheritedVolumes(Labels)]
    for (const name of volumes) await removeVolumeIfFree(docker, name)
  }
  const leftovers = findLeftoverVolumes(await docker.listVolumes())
  for (const { name, marker } of leftovers.filter(({ scope }) =>
    scope.includes(`sntest-${suite}-`),
  )) {
    for (const volume of [name, marker]) await removeVolumeIfFree(docker, volume)
  }
}

const cluster = (suite: string): string => `sntest-${suite}`

type StandIn = {
  id: string
  name: string
  parent: ParentNode
  supervise: (
    children: ChildSettings[],
    rest?: Partial<SuperviseChildrenOptions> & { docker?: RuntimeDocker },
  ) => Supervised
}

type Supervised = ReturnType<typeof superviseChildren> & {
  log: ReturnType<typeof recordingLogger>
  /** Ends the supervision, as a restart of the agent would. */
  end: () => Promise<void>
  status: (child: string) => TaskStatus
  /** Waits until the child's status matches `expected`. */
  until: (child: string, expected: Partial<TaskStatus>) => Promise<TaskStatus>
}

/** Starts a sleeping container that stands in for a node. */
export const startStandIn = async (
  suite: string,
  hostConfig: HostConfig = {},
  name = `sntest-${suite}-${randomBytes(3).toString('hex')}`,
  labels: Record<string, string> = {},
): Promise<StandIn> => {
  const { Id } = await docker.createContainer(name, {
    Image: 'serfnode-base:trixie',
    Cmd: ['sleep', '1000'],
    Labels: { ...TEST_LABELS, ...labels },
    HostConfig: { Init: true, ...hostConfig },
  })
  await docker.startContainer(Id)
  const parent = await inspectParentNode(Id, suite)
  return {
    id: Id,
    name,
    parent,
    supervise: (children, rest) => supervise({ ...parent }, children, rest),
  }
}

/** The node as an agent finds it at start-up. */
export const inspectParentNode = async (id: string, suite: string): Promise<ParentNode> => {
  const inspect = await docker.inspectContainer(id)
  return {
    containerId: id,
    containerName: inspect.Name.slice(1),
    node: `node-${id.slice(0, 6)}`,
    cluster: cluster(suite),
    memberId: `node.${id.slice(0, 6)}`,
    hostPrefix: '/host',
    socketPaths: ['/host/run/docker.sock', '/var/run/docker.sock'],
    inspect,
  }
}

export const supervise = (
  node: ParentNode,
  children: ChildSettings[],
  rest: Partial<SuperviseChildrenOptions> = {},
): Supervised => {
  const control = new AbortController()
  running.add(control)
  const log = recordingLogger()
  const supervisor = superviseChildren({
    docker,
    node,
    children,
    dependencies: { findMissing: () => undefined },
    advertiseAt: 'container',
    log,
    signal: control.signal,
    onChange: () => {},
    ...rest,
  })
  const status = (child: string): TaskStatus => {
    const childStatus = supervisor.view().children.find(({ name }) => name === child)
    if (!childStatus) throw new Error(`no child ${child}`)
    return childStatus
  }
  return {
    ...supervisor,
    log,
    status,
    async end() {
      control.abort()
      await supervisor.done
    },
    until: (child, expected) =>
      eventually(
        () => {
          const current = status(child)
          for (const [key, value] of Object.entries(expected)) {
            if (current[key as keyof TaskStatus] === value) continue
            throw new Error(
              `expected ${key} ${value}, got ${JSON.stringify(supervisor.view().children)}`,
            )
          }
          return current
        },
        { every: 20 },
      ),
  }
}

/** The names of a container's network interfaces. */
export const listInterfaces = async (id: string): Promise<string[]> => {
  const { stdout } = await docker.exec(id, { cmd: ['cat', '/proc/net/dev'] })
  return stdout.split('\n').flatMap((line) => /^\s*(\w+):/.exec(line)?.[1] ?? [])
}

/** The containers of the children of node `id`, by child name. */
export const listChildren = async (id: string) => {
  const children = await docker.listContainers({
    all: true,
    labels: [`io.serfnode.owner=${id}`],
  })
  return new Map(children.map((child) => [child.Labels['io.serfnode.child'] ?? '', child] as const))
}
