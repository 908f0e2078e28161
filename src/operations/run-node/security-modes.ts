// What an engine's security modes mean for a node, which has to use the engine's socket.

import type { EngineInfo } from '../../drivers/docker/api/system.ts'
import { CommandError } from '../../lib/command-error.ts'

type EngineModes = Pick<EngineInfo, 'Name' | 'SecurityOptions'>

export const hasSecurityMode = (
  { SecurityOptions }: EngineModes,
  mode: 'rootless' | 'selinux' | 'userns',
): boolean => SecurityOptions?.some((option) => option.split(',')[0] === `name=${mode}`) ?? false

/** SELinux denies the socket to a confined container. Children and replicas keep their labels. */
export const nodeSecurityOptions = (engine: EngineModes): { securityOpt?: string[] } =>
  hasSecurityMode(engine, 'selinux') ? { securityOpt: ['label=disable'] } : {}

/**
 * `--userns host` would give the node the socket, but Docker then cannot start a remapped container
 * in its network. Exempting the children too would silently undo what the operator has set up.
 */
export const assertRunsNodes = (engine: EngineModes): void => {
  if (!hasSecurityMode(engine, 'userns')) return
  throw new CommandError(
    'failed',
    `start a node on ${engine.Name}: its Docker engine uses userns-remap, which denies a node the Docker socket`,
    {
      hint: 'use another engine, or remove userns-remap from /etc/docker/daemon.json and restart Docker, which hides its current containers, images and volumes',
    },
  )
}

/** Like `assertRunsNodes`, for a node that other machines have to reach. */
export const assertRunsRemoteNodes = (engine: EngineModes): void => {
  assertRunsNodes(engine)
  if (!hasSecurityMode(engine, 'rootless')) return
  throw new CommandError(
    'failed',
    `connect ${engine.Name} with other machines: its Docker engine is rootless, so a node cannot see the address of the machine`,
    { hint: 'use an engine that runs as root there; a rootless one serves a single machine' },
  )
}
