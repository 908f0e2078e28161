import { Resolver } from 'node:dns/promises'
import { isAddress } from '../../lib/ip.ts'
import { type AcmeError, isSecondaryValidation, SECONDARY_VALIDATION } from './errors.ts'

/**
 * Where a failed challenge has gone: the address that the authority tells, or else those that this
 * host finds for the name. Empty without a record, and undefined if DNS does not answer.
 */
export const findTargets = async (
  name: string,
  error: AcmeError,
  resolver = new Resolver({ timeout: 2_000, tries: 2 }),
): Promise<string[] | undefined> => {
  const told = findToldAddress(error)
  if (told) return [told]
  const answers = await Promise.all(
    [resolver.resolve4(name), resolver.resolve6(name)].map((answer) =>
      answer.catch(({ code }) => (code === 'ENOTFOUND' || code === 'ENODATA' ? [] : undefined)),
    ),
  )
  const addresses = answers.flatMap((answer) => answer ?? [])
  return addresses.length === 0 && answers.includes(undefined) ? undefined : addresses
}

/** In a secondary validation, the record has the address that worked, and the detail the one that failed. */
const findToldAddress = (error: AcmeError): string | undefined => {
  if (!isSecondaryValidation(error)) return error.facts.address
  const [first = ''] = error.message.slice(SECONDARY_VALIDATION.length).split(': ')
  return isAddress(first) ? first : undefined
}
