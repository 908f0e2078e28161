// A login is `[USER@]HOST[:PORT]`, as users type it, and as hosts and this machine store it.
import { formatEngineAddress, parseEngineAddress } from '../../drivers/docker/endpoint/address.ts'
import type { SshAddress } from '../../drivers/docker/endpoint/ssh-args.ts'

/** ssh expands `%`, and puts user and host into the shell command of a ProxyCommand. */
const SAFE_LOGIN = /^[\w.@+:[\]-]{1,255}$/

/** Undefined unless it is safe to give to ssh. */
export const parseLogin = (text: string | undefined): SshAddress | undefined => {
  if (text === undefined || !SAFE_LOGIN.test(text)) return undefined
  try {
    const address = parseEngineAddress(`ssh://${text}`)
    return address.type === 'ssh' ? address : undefined
  } catch {
    // The caller knows where the text is from, and what to do without it.
    return undefined
  }
}

export const formatLogin = (address: SshAddress): string =>
  formatEngineAddress(address).slice('ssh://'.length)
