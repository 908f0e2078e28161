// A new router cuts its host off for a moment, and a replicated volume can spare only one copy at a time.

import { isHostReachable } from '../../connect/engine/host-engines.ts'
import { CommandError } from '../../lib/command-error.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import { pollUntil } from '../../lib/time.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import type { OperationContext } from '../context.ts'

/** `steadyMs` is longer than a copy takes to report that it has missed the last cut. */
const WAIT = { timeoutMs: 600_000, intervalMs: 1_000, steadyMs: 8_000 }

/** Resolves when the other hosts' copies of each volume with a copy on `host` are whole. Throws CommandError. */
export const awaitOtherCopies = async (
  host: { id: string; name: string },
  gateway: { hosts: () => Promise<Pick<PlacementView, 'hosts' | 'replicas'>> },
  { err, signal }: Pick<OperationContext, 'err' | 'signal'>,
  { steadyMs, ...wait } = WAIT,
): Promise<void> => {
  const progress = createProgress(err)
  let [reason, wholeSince] = ['its copies are not whole', performance.now()]
  const refusal = (): CommandError =>
    new CommandError('conflict', `${host.name} keeps its router, because ${reason}`, {
      hint: 'repeat the command when ps shows all copies whole',
    })
  const canSpare = async (): Promise<boolean> => {
    const { hosts, replicas } = await gateway.hosts()
    const kept = replicas.flatMap((each) => (each.host === host.id && each.copy_of) || [])
    const others = replicas.flatMap((each) => {
      const holder = hosts.find(({ id }) => id === each.host && id !== host.id)
      return holder && kept.includes(each.copy_of ?? '') ? { ...each, holder } : []
    })
    const away = others.find(({ holder }) => !isHostReachable(holder))
    const behind = away ?? others.find(({ ready }) => !ready)
    if (!behind) return others.length === 0 || performance.now() - wholeSince >= steadyMs
    reason = `the copy of ${behind.copy_of} on ${behind.holder.name} is ${away ? 'away' : 'not whole'}`
    if (away) throw refusal()
    progress.update(`waiting, because ${reason}`)
    wholeSince = performance.now()
    return false
  }
  if (await pollUntil(canSpare, { ...wait, signal }).finally(progress.done)) return
  signal.throwIfAborted()
  throw refusal()
}
