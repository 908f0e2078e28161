// Orders a certificate by HTTP-01 (RFC 8555, 7.4). The name's server must already answer any token.
// An authority may read from replicas that lag, so a resource can be missing or in an earlier state.
import type * as v from 'valibot'
import { backoffMs, pause } from '../../lib/time.ts'
import type { AcmeClient, AcmeSigner } from './client.ts'
import { AcmeError, isAcmeProblem } from './errors.ts'
import { AuthorizationSchema, OrderSchema, UrlSchema } from './schemas.ts'
import { type AcmeAnswer, checkValue, parseAnswer, readRetryAfterMs } from './transport.ts'

/** `csr` is in DER, and `replaces` is the ARI id of the certificate that is renewed. */
type OrderRequest = { name: string; csr: Buffer; replaces?: string | undefined }

type Session = { client: AcmeClient; account: AcmeSigner }

const POLLING = { firstMs: 500, maxMs: 5_000 }
const MAX_POLL_PAUSE_MS = 3_600_000
const UNFINISHED = ['pending', 'ready', 'processing']

/** Resolves to the chain as the authority has sent it. The client's signal is the deadline. */
export const orderCertificate = async (
  client: AcmeClient,
  account: AcmeSigner,
  request: OrderRequest,
): Promise<string> => {
  const session = { client, account }
  const created = await repeat(session, isUnknownAccount, () => createOrder(session, request))
  const url = checkValue(UrlSchema, created.headers.location, 'URL of the order')
  for (const authorization of parseAnswer(OrderSchema, created, 'order').authorizations)
    await authorize(session, authorization, request.name)
  const order = await finalize(session, url, request.csr)
  if (order.status !== 'valid') {
    const { type, detail = 'no reason given' } = order.error ?? {}
    throw new AcmeError('refused', `the order is ${order.status}: ${detail}`, { facts: { type } })
  }
  const chainUrl = checkValue(UrlSchema, order.certificate, 'URL of the certificate')
  return (await send(session, chainUrl)).text
}

const createOrder = async (
  { client, account }: Session,
  { name, replaces }: OrderRequest,
): Promise<AcmeAnswer> => {
  const { newOrder, renewalInfo } = client.directory
  const identifiers = [{ type: 'dns', value: name }]
  try {
    if (replaces && renewalInfo)
      return await client.post(account, newOrder, { identifiers, replaces })
  } catch (error) {
    // It is replaced already, or belongs to another account. Authorities differ in their codes for that.
    if (!(error instanceof AcmeError) || error.code !== 'refused') throw error
    if (error.facts.type === 'rateLimited' || error.facts.retryAfterMs !== undefined) throw error
  }
  return client.post(account, newOrder, { identifiers })
}

const authorize = async (session: Session, url: string, name: string): Promise<void> => {
  const offer = parseAnswer(AuthorizationSchema, await send(session, url), 'authorization')
  if (offer.status === 'valid') return
  const challenge = offer.challenges.find(({ type }) => type === 'http-01')
  if (!challenge)
    throw new AcmeError('refused', 'the authority does not offer HTTP-01 for this name')
  if (challenge.status === 'pending') await send(session, challenge.url, {})
  const { status, challenges } = await pollWhile(['pending'], session, url, AuthorizationSchema)
  if (status === 'valid') return
  const failed = challenges.find(({ error }) => error)
  // The authority falls back from IPv6 to IPv4, and follows redirects to other names.
  const last = failed?.validationRecord.findLast(({ hostname = name }) => hostname === name)
  const facts = { type: failed?.error?.type, address: last?.addressUsed }
  throw new AcmeError('validation', failed?.error?.detail ?? `the authorization is ${status}`, {
    facts,
  })
}

/** Resolves to the order in its last state. */
const finalize = async (session: Session, url: string, csr: Buffer) => {
  // A request that has failed may still have arrived, so each attempt reads the order first.
  const order = await repeat(session, isTransient, async () => {
    const read = await pollWhile(['pending'], session, url, OrderSchema)
    if (read.status !== 'ready') return read
    const payload = { csr: csr.toString('base64url') }
    const answer = await session.client.post(session.account, read.finalize, payload)
    return parseAnswer(OrderSchema, answer, 'order')
  })
  if (!UNFINISHED.includes(order.status)) return order
  return pollWhile(UNFINISHED, session, url, OrderSchema)
}

const pollWhile = async <Resource extends { status: string }>(
  statuses: readonly string[],
  session: Session,
  url: string,
  schema: v.GenericSchema<unknown, Resource>,
): Promise<Resource> => {
  for (let attempt = 0; ; attempt++) {
    const answer = await send(session, url)
    const resource = parseAnswer(schema, answer, 'state of the order')
    const { status } = resource
    if (!statuses.includes(status)) return resource
    if (!(await backOff(session, attempt, readRetryAfterMs(answer))))
      throw new AcmeError('timeout', `the authority has left the order ${status} for too long`)
  }
}

/** For a request that does no harm twice. Unlike that of a new certificate, its rate limit is short. */
const send = (session: Session, url: string, payload?: object): Promise<AcmeAnswer> => {
  const mayPass = (error: AcmeError) => isTransient(error) || error.facts.status === 429
  return repeat(session, mayPass, () => session.client.post(session.account, url, payload))
}

const isUnknownAccount = (error: AcmeError): boolean => isAcmeProblem(error, 'accountDoesNotExist')

const isTransient = (error: AcmeError): boolean => {
  const { status = 0, type } = error.facts
  const isStale = status === 404 || type === 'orderNotReady' || isUnknownAccount(error)
  return isStale || status >= 500 || error.code === 'unreachable' || error.code === 'timeout'
}

/** At the deadline it throws the last error. */
const repeat = async <T>(
  session: Session,
  mayPass: (error: AcmeError) => boolean,
  request: () => Promise<T>,
): Promise<T> => {
  for (let attempt = 0; ; attempt++) {
    try {
      return await request()
    } catch (error) {
      if (!(error instanceof AcmeError && mayPass(error))) throw error
      if (!(await backOff(session, attempt, error.facts.retryAfterMs))) throw error
    }
  }
}

/** False if the deadline has come. */
const backOff = async ({ client }: Session, attempt: number, askedMs = 0): Promise<boolean> => {
  const ms = Math.max(Math.min(askedMs, MAX_POLL_PAUSE_MS), backoffMs(attempt, POLLING))
  await pause(ms, client.signal)
  return !client.signal.aborted
}
