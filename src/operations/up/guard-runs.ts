import type { ProjectProgress } from '../../connect/api/routes.ts'
import { CommandError } from '../../lib/command-error.ts'

/**
 * Passes the states of an `up` on, and throws CommandError `conflict` once another command has replaced
 * or removed one of its jobs. A later run of the same version does the same work, and counts.
 */
export async function* guardRuns(
  states: AsyncIterable<ProjectProgress>,
  requested: readonly string[],
): AsyncGenerator<ProjectProgress> {
  let jobs: ProjectProgress['services'] | undefined
  for await (const state of states) {
    jobs ??= state.services.filter(({ name, run }) => run && requested.includes(name))
    const lost = jobs.find(
      ({ name, version }) =>
        !state.services.some((each) => each.name === name && each.version === version),
    )
    if (lost) {
      const message = `another command has replaced or removed the job ${lost.name} meanwhile`
      throw new CommandError('conflict', message, { hint: 'to run it: serfnode up' })
    }
    yield state
  }
}
