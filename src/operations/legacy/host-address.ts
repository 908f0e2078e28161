// Up to 1.1.0, for running hosts. They keep the address that they have found, apply no `cluster_bind`,
// and have no helper that tries the address of another host.
import { CommandError } from '../../lib/command-error.ts'
import { printable } from '../../lib/terminal/printable.ts'
import { isOlderThan } from '../../spec/versions/is-older-than.ts'
import type { HostView } from '../../views/placement-view.ts'
import { describeUpdates } from '../hosts/refuse-older-hosts.ts'

export const choosesAddresses = (host: HostView): boolean => !isOlderThan(host, '1.9.4')

/** Throws CommandError `conflict`. */
export const assertChoosesAddresses = (host: HostView): void => {
  if (choosesAddresses(host)) return
  const message = printable(`the Serfnode on ${host.name} is too old for this`)
  throw new CommandError('conflict', message, { hint: describeUpdates([host]) })
}

/** Undefined if all of these hosts can try the address. */
export const explainUntriable = (
  hosts: readonly HostView[],
  address: string,
): string | undefined => {
  const old = hosts.find((host) => !choosesAddresses(host))
  return old && `the Serfnode on ${old.name} is too old to try ${address}`
}
