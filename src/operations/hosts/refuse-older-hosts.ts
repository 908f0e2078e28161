import { CommandError } from '../../lib/command-error.ts'
import type { NextStep } from '../../lib/steps.ts'
import { isOlderThan } from '../../spec/versions/is-older-than.ts'
import type { KeyVersion } from '../../spec/versions/versioned-keys.ts'
import type { HostView } from '../../views/placement-view.ts'

/** Throws CommandError `conflict` if one of the hosts is older than `since`. `purpose` follows "too old". */
export const refuseOlderHosts = (
  hosts: readonly HostView[],
  since: KeyVersion,
  purpose: string,
): void => {
  const older = hosts.filter((host) => isOlderThan(host, since))
  if (older.length === 0) return
  const names = older.map(({ name }) => name).join(', ')
  throw new CommandError('conflict', `the Serfnode on ${names} is too old ${purpose}`, {
    hint: describeUpdates(older),
  })
}

/** How to bring these hosts up to date. */
export const describeUpdates = (hosts: readonly HostView[]): NextStep[] =>
  hosts.flatMap(({ name, state }) => [
    { text: `update ${name} with`, command: `serfnode upgrade ${name}` },
    ...(state === 'gone'
      ? [
          {
            text: 'or if it is gone for good, give up its data',
            command: `serfnode host rm ${name}`,
          },
        ]
      : []),
  ])
