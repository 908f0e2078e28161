import type { DockerEvent } from '../../drivers/docker/api/events.ts'

/** What a user did to a container. A `killed` container may yet turn out to be `stopped`. */
export type ManualAction = 'killed' | 'stopped'

const SIGKILL = '9'

/**
 * Records a user's `docker stop` or `docker kill`, and ignores our own. `docker stop` emits kill,
 * die and stop; `docker kill` and a crash emit no stop. A stop begins with the stop signal, so a
 * sequence that begins with SIGKILL is either no stop, or emits its stop before anything is
 * restarted.
 */
export const recordManualAction = (
  actions: Map<string, ManualAction>,
  { Action, Actor: { ID, Attributes } }: Pick<DockerEvent, 'Action' | 'Actor'>,
  isCausedByUs: (containerId: string) => boolean,
): void => {
  if (Action === 'start' || Action === 'destroy') actions.delete(ID)
  else if (isCausedByUs(ID)) return
  else if (Action === 'stop') actions.set(ID, 'stopped')
  else if (Action === 'kill' && Attributes['signal'] !== SIGKILL && !actions.has(ID)) {
    actions.set(ID, 'killed')
  }
}
