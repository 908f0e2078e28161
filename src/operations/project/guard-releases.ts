// A project settles whoever has changed it last, so a command checks that what it waits for is its own.

import type { ProjectProgress } from '../../connect/api/routes.ts'
import { CommandError } from '../../lib/command-error.ts'
import { serviceKeyOf } from '../../lib/replica-key.ts'
import type { ServiceView } from '../../views/service-view.ts'

/**
 * Passes the states of a request on, and throws CommandError `conflict` as soon as another command
 * has undone it for one of `names`. Adds the versions that the node has stored to `versions`.
 */
export async function* guardReleases(
  states: AsyncIterable<ProjectProgress>,
  names: readonly string[],
  versions: Map<string, string>,
  command: string,
): AsyncGenerator<ProjectProgress> {
  let first: ProjectProgress | undefined
  for await (const state of states) {
    first ??= state
    for (const name of names) {
      const [before, now] = [first, state].map((each) => each.services.find((s) => s.name === name))
      const release = first.released?.find(({ service }) => service === name)
      const version = versions.get(name) ?? release?.version ?? before?.version
      if (version === undefined) continue
      versions.set(name, version)
      const fate = findFate(version, before, now)
      if (!fate) continue
      const subject = release ? `release ${release.number} of ${name}` : name
      throw changedByAnother(`${subject} was ${fate}`, command)
    }
    yield state
  }
}

/** The same version from another command counts, as does a later run of a job. */
const findFate = (
  version: string,
  before: ServiceView | undefined,
  now: ServiceView | undefined,
): string | undefined => {
  if (!now || now.state === 'stopping') return 'removed'
  // The hosts' own rollback is reported with its cause.
  if (![now.version, now.rolled_back_from, now.trouble?.version].includes(version))
    return 'replaced'
  // A global service fails with no replicas if no host fits.
  return before?.wanted && now.wanted === 0 && now.state !== 'failed' ? 'scaled to 0' : undefined
}

/** It does not advise to repeat the command, which would undo what may be the newer change. */
export const changedByAnother = (what: string, command: string): CommandError =>
  new CommandError('conflict', `${what} by another command`, {
    hint: `see what runs now: ${command} ps, and who has deployed it: ${command} history`,
  })

/** For services that the command has started, once they have settled. */
export const findStopFailure = (
  services: readonly ServiceView[],
  command: string,
): CommandError | undefined => {
  const stopped = services.find(({ state }) => state === 'stopped')
  if (!stopped) return undefined
  return new CommandError('conflict', `a replica of ${stopped.name} is stopped`, {
    hint: `to start it: ${command} start ${serviceKeyOf(stopped)}`,
  })
}
