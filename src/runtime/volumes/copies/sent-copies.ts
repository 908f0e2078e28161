// Decides whether a standby copy may build on the one before, and read only what has changed since.
import { embedScript } from '../../../lib/embed-script.ts'
import { volumePath, type Workspace } from './workspace.ts'

export type SentCopy = {
  takenAt: number
  /** The state in which the copy has left the standby volumes. */
  seal: string
  /** When the last copy began that read everything on both hosts, in Unix ms. */
  verifiedAt: number
}

/**
 * The last copy of each series, if no other has begun since. It is only in memory on purpose: the stage
 * and its notes are not flushed, so they must not be trusted after a power cut.
 */
export type SentCopies = Map<string, SentCopy>

const VERIFY_INTERVAL_MS = 24 * 3_600_000

export const findBase = (last: SentCopy, seal: string, now: number): SentCopy | undefined => {
  const isVerified = now >= last.verifiedAt && now < last.verifiedAt + VERIFY_INTERVAL_MS
  return isVerified && seal === last.seal ? last : undefined
}

export const readSeal = (target: Workspace, standbys: readonly string[]): Promise<string> =>
  target.runShell(embedScript('./seal.sh', import.meta.url), ...standbys.map(volumePath))
