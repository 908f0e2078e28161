import type { AcmeClient } from './client.ts'
import { isAcmeProblem } from './errors.ts'

/**
 * Resolves once `oldKey` opens no account, and may be repeated. The account is changed to `newKey`
 * if that is possible, and otherwise deactivated: it holds validations that are good for new orders.
 */
export const retireKey = async (
  client: AcmeClient,
  oldKey: string,
  newKey: string | undefined,
): Promise<void> => {
  const account = await client.findAccount(oldKey).catch((error: unknown): undefined => {
    // The answer for a deactivated account (RFC 8555, 7.3.6).
    if (!isAcmeProblem(error, 'unauthorized')) throw error
  })
  if (!account?.kid) return
  if (newKey && client.directory.keyChange) {
    const other = await client.findAccount(newKey)
    if (!other) return client.changeKey(account, newKey)
    // Another host has just changed it.
    if (other.kid === account.kid) return
  }
  await client.post(account, account.kid, { status: 'deactivated' })
}
