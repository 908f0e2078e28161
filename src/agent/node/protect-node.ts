import { readFile } from 'node:fs/promises'
import type { Logger } from '../../lib/log.ts'
import {
  assertOomScoreSet,
  oomScoreCommand,
  raiseCpuShares,
  tryProtection,
} from '../../runtime/health/protect-container.ts'
import type { LocalEngine } from './local-node.ts'

type ProtectionContext = { log: Logger; signal: AbortSignal }

const readOwnOomScore = async (): Promise<number> =>
  Number(await readFile('/proc/self/oom_score_adj', 'utf8'))

const protections = new WeakMap<LocalEngine['docker'], Promise<boolean>>()

/** Acts once. Resolves to whether the node's OOM score is lowered, and never rejects. */
export const protectNode = (engine: LocalEngine, context: ProtectionContext): Promise<boolean> => {
  const protection = protections.get(engine.docker) ?? protect(engine, context)
  protections.set(engine.docker, protection)
  return protection
}

const protect = async ({ docker, inspect }: LocalEngine, context: ProtectionContext) => {
  await tryProtection(
    'more CPU shares for this node',
    () => raiseCpuShares(docker, inspect.Id),
    context,
  )
  const score = await readOwnOomScore().catch(() => Number.NaN)
  // It was set by an earlier agent, by the user, or by the session of a rootless engine.
  if (score !== 0) return score < 0
  const lowerScore = async (): Promise<void> => {
    // Root in a node has the engine's socket, so the privileges give it nothing new.
    const process = { cmd: oomScoreCommand('self'), user: '0:0', privileged: true }
    const { stdout, stderr } = await docker.exec(inspect.Id, { ...process, signal: context.signal })
    assertOomScoreSet(stdout || stderr)
  }
  return tryProtection('a lower OOM score for this node', lowerScore, context)
}
