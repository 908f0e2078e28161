// Turns the error of an order into its cause and the next step. Pure.

import { AcmeError, isSecondaryValidation } from '../../../drivers/acme/errors.ts'
import { describeError } from '../../../lib/errors.ts'
import { normalizeIp } from '../../../lib/ip.ts'
import type { NextStep } from '../../../lib/steps.ts'
import { HOUR_MS } from '../../../policies/certificates/limits.ts'
import type { FailedOrder } from '../../../policies/certificates/order-records.ts'
import { listHostAddresses } from '../../../scheduler/host-addresses.ts'
import type { HostProxy } from '../../../scheduler/ingress/proxies.ts'
import type { IngressSettings } from '../../../spec/ingress/settings.ts'

export type FailureFacts = {
  name: string
  /** The name of the host that has ordered. */
  orderer: string
  /** Where DNS points. Undefined if that is unknown. */
  addresses: readonly string[] | undefined
  hosts: readonly HostFacts[]
  settings: Pick<IngressSettings, 'ports' | 'floatingAddress'>
}

type HostFacts = Pick<HostProxy, 'name' | 'state'> & {
  address: string | undefined
  labels?: Readonly<Record<string, string>> | undefined
}

export const explainFailure = (error: unknown, facts: FailureFacts): FailedOrder => {
  if (!(error instanceof AcmeError)) return { reason: describeError(error) }
  const cause = findCause(error, facts)
  const steps = [...error.steps, ...listSettingSteps(error)]
  return {
    reason: cause ? `${cause} (${error.message})` : error.message,
    ...(steps.length > 0 && { steps }),
    retryAfterMs: error.facts.retryAfterMs ?? (isRateLimit(error) ? HOUR_MS : undefined),
  }
}

const isRateLimit = ({ facts }: AcmeError): boolean =>
  facts.type === 'rateLimited' || facts.status === 429

const findCause = (error: AcmeError, facts: FailureFacts): string | undefined => {
  const [{ code }, { type }, { name, orderer }] = [error, error.facts, facts]
  if (isRateLimit(error))
    return 'a rate limit of the authority is reached; the hosts wait until it ends'
  if (type === 'caa')
    return `a CAA record of ${name} or a parent domain forbids this authority; allow it there`
  if (type === 'invalidContact') return 'the authority refuses acme_email'
  if (type === 'externalAccountRequired')
    return 'external account binding is not supported; choose another acme_directory'
  if (code === 'untrusted') return `${orderer} cannot verify the authority`
  if (code === 'unreachable')
    return `${orderer} cannot reach the authority; check acme_directory and its outgoing connections`
  if (code === 'bad-answer') return 'check acme_directory'
  return code === 'validation' ? explainValidation(error, facts) : undefined
}

const listSettingSteps = ({ code, facts }: AcmeError): NextStep[] => {
  if (facts.type === 'invalidContact')
    return [{ text: 'run', command: 'serfnode host set acme_email=ADDRESS' }]
  return code === 'untrusted'
    ? [{ text: 'check its clock, or run', command: 'serfnode host set acme_ca=FILE' }]
    : []
}

const MAX_ADDRESSES = 6

const explainValidation = (error: AcmeError, facts: FailureFacts): string => {
  const [{ type }, { name, addresses, settings }] = [error.facts, facts]
  if (addresses?.length === 0)
    return `${name} has no DNS record; add an A record that points to a host`
  if (type === 'dns')
    return `the authority finds no usable address for ${name}; check its public DNS records`
  const port = settings.ports.http === 80 ? 'port 80' : `port ${settings.ports.http}`
  const advice = isSecondaryValidation(error)
    ? `only some of the authority's locations get through; open port 80 to all countries and networks`
    : type === 'connection'
      ? `port 80 is closed to the authority; let it through to ${port} of the hosts`
      : `something else answers on port 80; forward it to ${port} of the hosts`
  if (!addresses) return `check the DNS records of ${name}; if they are right, ${advice}`
  const targets = addresses.map((address) => describeTarget(address, port, facts))
  const wrong =
    targets.find(({ step, isGuess }) => step && !isGuess) ?? targets.find(({ step }) => step)
  if (wrong) return `${name} points to ${wrong.text}; ${wrong.step}`
  const texts = targets.slice(0, MAX_ADDRESSES).map(({ text }) => text)
  return `${name} points to ${texts.join(' and ')}, but ${advice}`
}

/** `step` is present if the address explains the failure, or with `isGuess` may explain it. */
const describeTarget = (
  address: string,
  port: string,
  { hosts, settings }: FailureFacts,
): { text: string; step?: string; isGuess?: true } => {
  if (address === settings.floatingAddress) return { text: `the floating address ${address}` }
  const [host, other] = hosts.filter((each) =>
    listHostAddresses(each.address, each.labels).includes(normalizeIp(address)),
  )
  // Behind NAT or a load balancer, hosts share an address, or do not know it.
  if (!host || other)
    return {
      text: `${address}, which is not known as a host of this cluster`,
      step: `correct the DNS record, or let port 80 of that address through to ${port} of a host`,
      isGuess: true,
    }
  const text = `${host.name} at ${address}`
  if (host.state === 'unreachable')
    return { text: `${text}, which is down`, step: 'start it, or remove its DNS record' }
  if (host.state === 'current' || host.state === 'outdated') return { text }
  return { text: `${text}, whose proxy does not work`, step: 'repair that proxy first' }
}
