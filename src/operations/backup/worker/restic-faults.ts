// The failures that restic 0.18.0 only mentions: after them it hangs, tries again for a quarter of
// an hour, or exits with 0. Pure.

/** `denied`: the key may not delete. `unreadable`: restic goes on without a snapshot. */
export type ResticFault = 'denied' | 'unreadable' | 'lock-expired' | 'failed'

const FAILED_CHANGE = /^((Save|Remove)\(<.*?>\)) (failed|returned error, retrying after \S+): (.*)/
const DENIED = /denied|forbidden|not entitled|not authorized|locked by|(Error|RESPONSE) 403/i
const FULL = /insufficient storage|no space left|free drive threshold/i

/** Judges each line of one command's stderr. A change may be tried again for `patienceMs`. */
export const createFaultReader = (command: string | undefined, patienceMs: number) => {
  const failingSince = new Map<string, number>()
  return (line: string, now: number): ResticFault | undefined => {
    if (line.startsWith('Ignoring "')) return 'unreadable'
    if (line.startsWith('could not load snapshots')) return 'failed'
    if (line.startsWith('failed to refresh stale lock')) return 'lock-expired'
    const [, request, verb, outcome, reason = ''] = FAILED_CHANGE.exec(line) ?? []
    // An `init` that is ended halfway leaves a key without a config.
    if (!request || command === 'init') return undefined
    // A backup removes only its own lock, which hinders no other backup.
    if (verb === 'Remove' && command === 'backup') return undefined
    if (verb === 'Remove' && DENIED.test(reason)) return 'denied'
    const since = failingSince.get(request) ?? now
    failingSince.set(request, since)
    const isFinal = outcome === 'failed' || FULL.test(reason) || now - since >= patienceMs
    return isFinal ? 'failed' : undefined
  }
}
