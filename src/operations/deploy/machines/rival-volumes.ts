// A new cluster has no records, so it cannot tell which of two volumes with one name is the newer one.
import { CommandError } from '../../../lib/command-error.ts'
import { COMPOSE_PROJECT_LABEL } from '../../../runtime/networks/desired-networks.ts'
import type { OpenMachine } from './with-machines.ts'

/** Throws CommandError `conflict` if several of the machines have the same volume of a project. */
export const assertNoRivalVolumes = async (machines: readonly OpenMachine[]): Promise<void> => {
  const holders = new Map<string, string[]>()
  for (const { docker, facts } of machines) {
    if (facts.docker !== 'usable') continue
    for (const { Name, Labels } of await docker.listVolumes())
      if (COMPOSE_PROJECT_LABEL in Labels)
        holders.set(Name, [...(holders.get(Name) ?? []), facts.at])
  }
  const rivals = [...holders].flatMap(([name, places]) =>
    places.length > 1 ? `${name} is on ${places.join(' and ')}` : [],
  )
  if (rivals.length === 0) return
  throw new CommandError(
    'conflict',
    `a service could start on outdated data: ${rivals.join('; ')}`,
    {
      hint: 'begin with only the machine that has the current data, deploy there, and then add the others\nif any of these volumes will do, as for a global service, add --yes',
    },
  )
}
