import type { ContainerInspect, MountPoint } from '../../src/drivers/docker/container-types.ts'
import type { ParentNode } from '../../src/runtime/children/parent-node.ts'
import type { ObservedContainer } from '../../src/runtime/observed-container.ts'

export const NODE_ID = 'a'.repeat(64)
export const ANONYMOUS = 'f'.repeat(64)

/** A running container as the engine's inspect returns it. */
export const inspected = (rest: Partial<ContainerInspect> = {}): ContainerInspect => ({
  Id: NODE_ID,
  Name: '/web',
  Created: '2026-01-01T00:00:00Z',
  Image: 'sha256:0',
  RestartCount: 0,
  State: {
    Status: 'running',
    Running: true,
    Paused: false,
    Restarting: false,
    OOMKilled: false,
    Dead: false,
    Pid: 1,
    ExitCode: 0,
    Error: '',
    StartedAt: '2026-01-01T00:00:01.5Z',
    FinishedAt: '0001-01-01T00:00:00Z',
  },
  Config: { Image: 'x', Env: ['A=1'], Labels: {}, ExposedPorts: {} },
  HostConfig: { NetworkMode: 'bridge', PortBindings: {} },
  Mounts: [],
  NetworkSettings: { Ports: {}, Networks: {} },
  ...rest,
})

export const parentNode = (
  mounts: MountPoint[] = [],
  rest: Partial<ParentNode> = {},
): ParentNode => ({
  containerId: NODE_ID,
  containerName: 'web',
  node: 'web-1',
  cluster: 'default',
  memberId: 'web-1.abc123',
  hostPrefix: '/host',
  socketPaths: ['/host/run/docker.sock', '/var/run/docker.sock'],
  inspect: inspected({ Mounts: mounts }),
  ...rest,
})

export const bind = (Source: string, Destination: string, RW = true): MountPoint => ({
  Type: 'bind',
  Source,
  Destination,
  RW,
})

export const volume = (Name: string, Destination: string, RW = true): MountPoint => ({
  Type: 'volume',
  Name,
  Source: `/var/lib/docker/volumes/${Name}/_data`,
  Destination,
  RW,
})

/** A child's container that has been running since second 2. Its node has been since second 1. */
export const container = (
  child: string,
  rest: Partial<ObservedContainer> = {},
): ObservedContainer => ({
  id: `${child}-id`,
  name: `${child}_app_web`,
  taskId: child,
  specHash: 'right',
  status: 'running',
  createdAt: 1500,
  startedAt: 2000,
  finishedAt: 0,
  exitCode: 0,
  oom: false,
  labels: {},
  mounts: [],
  borrowedVolumes: [],
  ownedVolumes: [],
  ...rest,
})
