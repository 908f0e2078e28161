// A session with an ACME authority (RFC 8555). It stores nothing: an account is found by its key.
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto'
import * as v from 'valibot'
import { signJws, toJwk } from '../../lib/jws.ts'
import { isAcmeProblem } from './errors.ts'
import { AccountSchema, DirectorySchema, RenewalInfoSchema, UrlSchema } from './schemas.ts'
import {
  type AcmeAnswer,
  type AcmeConnection,
  checkValue,
  findRefusal,
  parseAnswer,
  readRetryAfterMs,
  sendRequest,
} from './transport.ts'

/** `kid` is the URL of the key's account. */
export type AcmeSigner = { key: KeyObject; kid?: string }

const MAX_NONCE_ATTEMPTS = 10

/** Keys are in PEM. Every call throws AcmeError. */
export const connectAcme = async (connection: AcmeConnection) => {
  const get = (url: string) => sendRequest(connection, 'GET', url)
  const directory = parseAnswer(DirectorySchema, await get(connection.directory), 'ACME directory')
  const nonces: unknown[] = []

  const fetchNonce = async (): Promise<unknown> => {
    const answer = await sendRequest(connection, 'HEAD', directory.newNonce)
    const refusal = findRefusal(answer)
    if (refusal) throw refusal
    return answer.headers['replay-nonce']
  }

  const post = async (
    { key, kid }: AcmeSigner,
    url: string,
    payload?: object,
  ): Promise<AcmeAnswer> => {
    for (let attempt = 1; ; attempt++) {
      const nonce = checkValue(v.string(), nonces.pop() ?? (await fetchNonce()), 'nonce')
      const header = { url, nonce, ...(kid ? { kid } : { jwk: toJwk(key) }) }
      const answer = await sendRequest(connection, 'POST', url, signJws(key, header, payload))
      nonces.push(answer.headers['replay-nonce'])
      const refusal = findRefusal(answer)
      if (!refusal) return answer
      if (!isAcmeProblem(refusal, 'badNonce') || attempt === MAX_NONCE_ATTEMPTS) throw refusal
    }
  }

  const requestAccount = async (keyPem: string, payload: object) => {
    const key = createPrivateKey(keyPem)
    const answer = await post({ key }, directory.newAccount, payload)
    const kid = checkValue(UrlSchema, answer.headers.location, 'URL of the account')
    return { key, kid, ...parseAnswer(AccountSchema, answer, 'account') }
  }

  return {
    directory,
    signal: connection.signal,
    post,

    /** Creates the account if necessary, which accepts the authority's terms. */
    openAccount: async (key: string, email?: string): Promise<AcmeSigner> => {
      const contact = email ? [`mailto:${email}`] : []
      const account = await requestAccount(key, { termsOfServiceAgreed: true, contact })
      if (account.contact.join() !== contact.join()) await post(account, account.kid, { contact })
      return account
    },

    findAccount: (key: string): Promise<AcmeSigner | undefined> =>
      requestAccount(key, { onlyReturnExisting: true }).catch(ignoreProblem('accountDoesNotExist')),

    changeKey: async (account: AcmeSigner, newKey: string): Promise<void> => {
      const url = checkValue(UrlSchema, directory.keyChange, 'URL for key changes')
      const change = { account: account.kid, oldKey: toJwk(account.key) }
      await post(
        account,
        url,
        signJws(createPrivateKey(newKey), { url, jwk: toJwk(newKey) }, change),
      )
    },

    /** Signed with the certificate's key, so it needs no account. `reason` is of RFC 5280, 5.3.1. */
    revoke: async (
      { chain, key }: { chain: string; key: string },
      reason?: number,
    ): Promise<void> => {
      const url = checkValue(UrlSchema, directory.revokeCert, 'URL for revocations')
      const payload = { certificate: new X509Certificate(chain).raw.toString('base64url'), reason }
      await post({ key: createPrivateKey(key) }, url, payload).catch(
        ignoreProblem('alreadyRevoked'),
      )
    },

    /** ARI (RFC 9773), in Unix ms. Undefined if the authority does not offer it. */
    readRenewalWindow: async (ariId: string) => {
      if (!directory.renewalInfo) return undefined
      const answer = await get(`${directory.renewalInfo.replace(/\/$/, '')}/${ariId}`)
      const { suggestedWindow } = parseAnswer(RenewalInfoSchema, answer, 'renewal window')
      return { ...suggestedWindow, retryAfterMs: readRetryAfterMs(answer) }
    },
  }
}

export type AcmeClient = Awaited<ReturnType<typeof connectAcme>>

const ignoreProblem =
  (type: string) =>
  (error: unknown): undefined => {
    if (!isAcmeProblem(error, type)) throw error
  }
