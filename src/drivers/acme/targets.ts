import { Resolver } from 'node:dns/promises'
import type { AcmeError } from './errors.ts'

/**
 * Where a failed challenge has gone: the address that the authority tells, or else those that this
 * host finds for the name. Empty without a record, and undefined if DNS does not answer.
 */
export const findTargets = async (
  name: string,
  { facts }: AcmeError,
  resolver = new Resolver({ timeout: 2_000, tries: 2 }),
): Promise<string[] | undefined> => {
  if (facts.address) return [facts.address]
  const answers = await Promise.all(
    [resolver.resolve4(name), resolver.resolve6(name)].map((answer) =>
      answer.catch(({ code }) => (code === 'ENOTFOUND' || code === 'ENODATA' ? [] : undefined)),
    ),
  )
  const addresses = answers.flatMap((answer) => answer ?? [])
  return addresses.length === 0 && answers.includes(undefined) ? undefined : addresses
}
