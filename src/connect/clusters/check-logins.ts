// Tries the logins of hosts before an outage needs them.
import type { SshOptions } from '../../drivers/docker/endpoint/ssh-args.ts'
import { describeError } from '../../lib/errors.ts'
import { shellQuote } from '../../lib/strings.ts'
import type { RememberedHost } from './cluster-store.ts'
import { hasChangedKey, hasUnknownKey, needsPassword, type OpenHostLogin } from './host-login.ts'

/** Resolves to why the login fails; undefined if it works. */
export const findLoginError = (
  host: RememberedHost,
  open: OpenHostLogin,
  options: SshOptions,
): Promise<unknown> =>
  open(host, options).then(
    (login) => login.close(),
    (error: unknown) => error,
  )

export const describeLoginError = (
  { name, login, key }: RememberedHost,
  error: unknown,
): string => {
  const add = (address: string): string =>
    `serfnode context add ${shellQuote(address)}${key ? ` --key ${shellQuote(key)}` : ''}`
  const isSlow = error instanceof Error && error.name === 'TimeoutError'
  const reason = isSlow ? `${login} did not answer in time` : describeError(error)
  const problem = `this machine cannot use ${name}: ${reason}`
  if (hasChangedKey(error)) return `${problem}; unless it was reinstalled, this may be an attack`
  if (hasUnknownKey(error))
    return `${problem}; compare that with its key, and confirm it on a terminal or with --accept-new: ${add(login)}`
  if (needsPassword(error))
    return `${name} needs a password, a passphrase, or another user or key: ${reason}`
  return `${problem}; if it has another address: ${add('USER@ADDRESS')}`
}
