import type { RegistryCredentials } from '../../../drivers/docker/credentials.ts'

/** Long enough for the hosts to begin their pulls, which is all that they need it for. */
const LEND_MS = 10 * 60_000

/** The registry logins of users' commands, by the digest that each is for. They stay in memory. */
export const createLentLogins = () => {
  const lent = new Map<string, { login: RegistryCredentials; timer: NodeJS.Timeout }>()
  return {
    lend: (digest: string, login: RegistryCredentials): void => {
      clearTimeout(lent.get(digest)?.timer)
      lent.set(digest, { login, timer: setTimeout(() => lent.delete(digest), LEND_MS).unref() })
    },
    find: (digest: string): RegistryCredentials | undefined => lent.get(digest)?.login,
  }
}
