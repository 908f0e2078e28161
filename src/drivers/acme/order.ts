// Orders a certificate by HTTP-01 (RFC 8555, 7.4). The name's server must already answer any token.
import type * as v from 'valibot'
import { backoffMs, pause } from '../../lib/time.ts'
import type { AcmeClient, AcmeSigner } from './client.ts'
import { AcmeError } from './errors.ts'
import { AuthorizationSchema, OrderSchema, UrlSchema } from './schemas.ts'
import { type AcmeAnswer, checkValue, parseAnswer, readRetryAfterMs } from './transport.ts'

/** `csr` is in DER, and `replaces` is the ARI id of the certificate that is renewed. */
type OrderRequest = { name: string; csr: Buffer; replaces?: string | undefined }

type Session = { client: AcmeClient; account: AcmeSigner }

const POLLING = { firstMs: 500, maxMs: 5_000 }
const MAX_POLL_PAUSE_MS = 3_600_000

/** Resolves to the chain as the authority has sent it. The client's signal is the deadline. */
export const orderCertificate = async (
  client: AcmeClient,
  account: AcmeSigner,
  request: OrderRequest,
): Promise<string> => {
  const session = { client, account }
  const created = await createOrder(session, request)
  const url = checkValue(UrlSchema, created.headers.location, 'URL of the order')
  for (const authorization of parseAnswer(OrderSchema, created, 'order').authorizations)
    await authorize(session, authorization)
  let order = await pollWhile('pending', session, url, OrderSchema)
  if (order.status === 'ready')
    await client.post(account, order.finalize, { csr: request.csr.toString('base64url') })
  order = await pollWhile('processing', session, url, OrderSchema)
  if (order.status !== 'valid') {
    const { type, detail = 'no reason given' } = order.error ?? {}
    throw new AcmeError('refused', `the order is ${order.status}: ${detail}`, { facts: { type } })
  }
  const chainUrl = checkValue(UrlSchema, order.certificate, 'URL of the certificate')
  return (await client.post(account, chainUrl)).text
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

const authorize = async (session: Session, url: string): Promise<void> => {
  const { client, account } = session
  const offer = parseAnswer(AuthorizationSchema, await client.post(account, url), 'authorization')
  if (offer.status === 'valid') return
  const challenge = offer.challenges.find(({ type }) => type === 'http-01')
  if (!challenge)
    throw new AcmeError('refused', 'the authority does not offer HTTP-01 for this name')
  if (challenge.status === 'pending') await client.post(account, challenge.url, {})
  const { status, challenges } = await pollWhile('pending', session, url, AuthorizationSchema)
  if (status === 'valid') return
  const failed = challenges.find(({ error }) => error)
  const facts = { type: failed?.error?.type, address: failed?.validationRecord[0]?.addressUsed }
  throw new AcmeError('validation', failed?.error?.detail ?? `the authorization is ${status}`, {
    facts,
  })
}

const pollWhile = async <Resource extends { status: string }>(
  status: string,
  { client, account }: Session,
  url: string,
  schema: v.GenericSchema<unknown, Resource>,
): Promise<Resource> => {
  for (let attempt = 0; ; attempt++) {
    const answer = await client.post(account, url)
    const resource = parseAnswer(schema, answer, 'state of the order')
    if (resource.status !== status) return resource
    const askedMs = Math.min(readRetryAfterMs(answer) ?? 0, MAX_POLL_PAUSE_MS)
    await pause(Math.max(askedMs, backoffMs(attempt, POLLING)), client.signal)
    if (client.signal.aborted)
      throw new AcmeError('timeout', `the authority has left the order ${status} for too long`)
  }
}
