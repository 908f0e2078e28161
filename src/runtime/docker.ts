import type { Docker } from '../drivers/docker/client.ts'

/** The part of the Docker client that tasks are run with. */
export type RuntimeDocker = Pick<
  Docker,
  | 'listContainers'
  | 'inspectContainer'
  | 'createContainer'
  | 'startContainer'
  | 'stopContainer'
  | 'restartContainer'
  | 'removeContainer'
  | 'renameContainer'
  | 'connectNetwork'
  | 'writeFiles'
  | 'version'
  | 'inspectImage'
  | 'pullImage'
  | 'listVolumes'
  | 'createVolume'
  | 'removeVolume'
  | 'events'
  | 'exec'
  | 'execStream'
  | 'inspectExec'
  | 'logs'
>
