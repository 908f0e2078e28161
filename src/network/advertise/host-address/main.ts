import { findHostAddress } from '../local-address.ts'

/**
 * Runs in a helper container on the host's network, and prints the host's address: the source address
 * for the first argument that it has a route to, or else that of the default route.
 */
const main = async (): Promise<string> =>
  (await findHostAddress(process.argv.slice(2))) ?? 'the host has no default route: set SERF_IP'

main().then(
  (line) => process.stdout.write(`${line}\n`),
  (error: unknown) => process.stdout.write(`${error}\n`),
)
