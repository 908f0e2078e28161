// Runs a command on the engine or the remembered cluster that was chosen, with the checks of its scope.
import { existsSync } from 'node:fs'
import type { OpenClusterSession } from '../../connect/clusters/cluster-session.ts'
import { clustersFolder } from '../../connect/clusters/config-files.ts'
import { isSshFailure } from '../../drivers/docker/endpoint/ssh-failure.ts'
import { restyle } from '../../lib/terminal/screen.ts'
import { pause, untilAborted } from '../../lib/time.ts'
import { beforeEngine } from '../before-engine.ts'
import type { Command, CommandContext } from '../command.ts'
import { findProjectOptions, findScope, survivesItsHost } from './command-scopes.ts'

/** The time for a command whose host is lost to end by itself, and restore the terminal. */
const LOST_GRACE_MS = 2_000

export type Invocation = {
  name: string
  command: Command
  options: Record<string, unknown>
  session: OpenClusterSession | undefined
  run(context: CommandContext): Promise<number>
}

export const runOnTarget = async (call: Invocation, context: CommandContext): Promise<number> => {
  const { name, options, session, run } = call
  const scope = findScope(name, options)
  if (scope === 'none' || context.inNode) return run(context)
  const isNamedByFile = await checkFile(call, context)
  const prepare = async (): Promise<void> => {
    if (scope === 'machine' && session) {
      const { oneMachineError } = await import('../../operations/clusters/one-machine.ts')
      throw await oneMachineError(name, session.name, context.env)
    }
    if (scope === 'reads' || !(session || isNamedByFile || (await mayBeElsewhere(context)))) return
    const { announceCluster } = await import('../../operations/clusters/announce-cluster.ts')
    const hidesProgress = (options['progress'] ?? context.env['COMPOSE_PROGRESS']) === 'quiet'
    const err = restyle(context.err, { hidesProgress })
    await announceCluster(await session?.reach(), { ...context, err })
  }
  const running = run(beforeEngine(context, prepare))
  return session && !survivesItsHost(name) ? unlessLost(running, session.lost) : running
}

const checkFile = async (
  { name, command, options }: Invocation,
  context: CommandContext,
): Promise<boolean> => {
  const project = findProjectOptions(name, command, options)
  if (!project) return false
  const { checkFileCluster } = await import('../../operations/clusters/file-cluster.ts')
  return checkFileCluster(project, context)
}

/** A machine that knows only its own engine is spared the question for the cluster's name. */
const mayBeElsewhere = async (context: CommandContext): Promise<boolean> => {
  const { resolveEngineAddress } = await import('../../connect/engine/connect.ts')
  const { type } = await resolveEngineAddress(context)
  return type !== 'unix' || existsSync(clustersFolder(context.env))
}

/** It does not abort the command: for an attached `up`, that would mean to stop the services. */
const unlessLost = (running: Promise<number>, lost: AbortSignal): Promise<number> => {
  const givingUp = untilAborted(lost).then(() => pause(LOST_GRACE_MS))
  const ending = running.catch(async (error: unknown) => {
    // The sessions of a login end a moment before the login is seen to end.
    if (isSshFailure(error)) await pause(LOST_GRACE_MS, lost)
    throw error
  })
  return Promise.race([ending, givingUp.then(() => 1)]).finally(() => lost.throwIfAborted())
}
