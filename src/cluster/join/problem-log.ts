import type { Logger } from '../../lib/log.ts'

export type PeerProblemLogOptions = {
  log: Logger
  /** A problem with a peer, and undefined when it is over. */
  onProblem(peer: string, problem: string | undefined): void
}

/** Logs a problem when it arises or changes, and once when it is over. */
export const createPeerProblemLog = ({ log, onProblem }: PeerProblemLogOptions) => {
  const said = new Map<string, string>()
  const say = (about: string, problem: string | undefined): void => {
    if (said.get(about) === problem) return
    onProblem(about, problem)
    if (problem === undefined) {
      said.delete(about)
      log.info({ peer: about }, 'the problem with this peer is over')
      return
    }
    said.set(about, problem)
    log.warn({ peer: about }, problem)
  }
  return {
    say,
    /** Ends the problems for which `holds` is false. */
    sayOnly: (holds: (about: string) => boolean): void => {
      for (const about of said.keys()) if (!holds(about)) say(about, undefined)
    },
  }
}
