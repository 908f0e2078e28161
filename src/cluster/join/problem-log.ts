import type { Logger } from '../../lib/log.ts'

type PeerProblemLogOptions = {
  log: Logger
  /** Called with undefined when the problem with a peer is resolved. */
  onProblem(peer: string, problem: string | undefined): void
}

/** Logs a peer's problem when it appears or changes, and once when it is resolved. */
export const createPeerProblemLog = ({ log, onProblem }: PeerProblemLogOptions) => {
  const problems = new Map<string, string>()
  const report = (peer: string, problem: string | undefined): void => {
    if (problems.get(peer) === problem) return
    onProblem(peer, problem)
    if (problem === undefined) {
      problems.delete(peer)
      log.info({ peer }, 'the problem with this peer is resolved')
      return
    }
    problems.set(peer, problem)
    log.warn({ peer }, problem)
  }
  return {
    report,
    /** Resolves the problems of all peers for which `keep` returns false. */
    retain: (keep: (peer: string) => boolean): void => {
      for (const peer of problems.keys()) if (!keep(peer)) report(peer, undefined)
    },
  }
}
