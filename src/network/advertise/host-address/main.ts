import { findHostAddress } from '../local-address.ts'

/**
 * Runs for a moment on the host's own network and prints the host's address: the one from which it
 * reaches the first of its arguments that it has a way to, else that of its default route.
 */
const main = async (): Promise<string> =>
  (await findHostAddress(process.argv.slice(2))) ?? 'the host has no default route: set SERF_IP'

main().then(
  (line) => process.stdout.write(`${line}\n`),
  (error: unknown) => process.stdout.write(`${error}\n`),
)
