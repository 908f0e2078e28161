import { randomBytes } from 'node:crypto'
import { connectDocker, type HostConfig } from '../../src/drivers/docker/client.ts'
import {
  type SuperviseChildrenOptions,
  superviseChildren,
} from '../../src/runtime/children/supervise-children.ts'
import type { RuntimeDocker } from '../../src/runtime/docker.ts'
import { borrowedVolumes, inheritedVolumes } from '../../src/runtime/labels.ts'
import type { ParentNode } from '../../src/runtime/observed-container.ts'
import { findLeftoverVolumes } from '../../src/runtime/volumes/leftover-volumes.ts'
import { removeVolumeIfFree } from '../../src/runtime/volumes/remove-volume.ts'
import type { TaskStatus } from '../../src/spec/task/status.ts'
import type { ChildSettings } from '../../src/spec/types.ts'
import { eventually } from '../support/eventually.ts'
import { recordingLogger } from '../support/recording-logger.ts'
import { childSettings } from './child-settings.ts'

export const docker = connectDocker({ socketPath: '/var/run/docker.sock', timeoutMs: 60_000 })
export const TEST_LABELS = { 'io.serfnode.test': '1' }

/** A child of a real image that ends on SIGTERM. */
export const sleeper = (name: string, rest: Partial<ChildSettings> = {}): ChildSettings =>
  childSettings(name, { init: true, stop_grace_period: 2000, labels: TEST_LABELS, ...rest })

const running = new Set<AbortController>()

/** Ends what a failed test left running. Removes the nodes of a suite and their children, also those of a run that was killed. */
export const sweep = async (suite: string): Promise<void> => {
  for (const control of running) control.abort()
  const all = await docker.listContainers({ all: true, labels: ['io.serfnode.test'] })
  const mine = all.filter(
    ({ Names, Labels }) =>
      Names[0]?.includes(`sntest-${suite}-`) || Labels['io.serfnode.cluster'] === cluster(suite),
  )
  for (const { Id, Labels } of mine) {
    await docker.removeContainer(Id, { force: true, volumes: true }).catch(() => {})
    const volumes = [...borrowedVolumes(Labels), ...inheritedVolumes(Labels)]
    for (const name of volumes) await removeVolumeIfFree(docker, name)
  }
  const left = findLeftoverVolumes(await docker.listVolumes())
  for (const { name, note } of left.filter(({ home }) => home.includes(`sntest-${suite}-`))) {
    for (const one of [name, note]) await removeVolumeIfFree(docker, one)
  }
}

const cluster = (suite: string): string => `sntest-${suite}`

export type StandIn = {
  id: string
  name: string
  facts: ParentNode
  supervise: (
    children: ChildSettings[],
    rest?: Partial<SuperviseChildrenOptions> & { docker?: RuntimeDocker },
  ) => Supervised
}

export type Supervised = ReturnType<typeof superviseChildren> & {
  log: ReturnType<typeof recordingLogger>
  /** Ends the supervision as an agent's restart does. */
  end: () => Promise<void>
  status: (child: string) => TaskStatus
  /** Waits until the child's status is as `expected`. */
  until: (child: string, expected: Partial<TaskStatus>) => Promise<TaskStatus>
}

/** A container that stands in for a node: it only sleeps. */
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
  const facts = await inspectParentNode(Id, suite)
  return {
    id: Id,
    name,
    facts,
    supervise: (children, rest) => supervise({ ...facts }, children, rest),
  }
}

/** As an agent finds them when it starts. */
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
  own: ParentNode,
  children: ChildSettings[],
  rest: Partial<SuperviseChildrenOptions> = {},
): Supervised => {
  const control = new AbortController()
  running.add(control)
  const log = recordingLogger()
  const supervisor = superviseChildren({
    docker,
    own,
    children,
    roles: { has: () => true },
    advertiseAt: 'container',
    log,
    signal: control.signal,
    onChange: () => {},
    ...rest,
  })
  const status = (child: string): TaskStatus => {
    const found = supervisor.view().children.find(({ name }) => name === child)
    if (!found) throw new Error(`no child ${child}`)
    return found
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
          const now = status(child)
          for (const [key, value] of Object.entries(expected)) {
            if (now[key as keyof TaskStatus] === value) continue
            throw new Error(
              `wanted ${key} ${value}, saw ${JSON.stringify(supervisor.view().children)}`,
            )
          }
          return now
        },
        { every: 20 },
      ),
  }
}

/** Names of the interfaces that a container sees. */
export const listInterfaces = async (id: string): Promise<string[]> => {
  const { stdout } = await docker.exec(id, { cmd: ['cat', '/proc/net/dev'] })
  return stdout.split('\n').flatMap((line) => /^\s*(\w+):/.exec(line)?.[1] ?? [])
}

export const inspectChild = async (id: string) => {
  const children = await docker.listContainers({
    all: true,
    labels: [`io.serfnode.owner=${id}`],
  })
  return new Map(children.map((child) => [child.Labels['io.serfnode.child'] ?? '', child] as const))
}
