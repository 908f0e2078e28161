import { Resolver } from 'node:dns/promises'
import { createInterface } from 'node:readline'
import { pause } from '../../src/lib/time.ts'

// `dns-clock SERVER` reads lines of `name address`. It resolves the name every 2 ms until it has
// that address, then prints `address milliseconds`, using the machine's wall clock.
const resolver = new Resolver({ timeout: 1_000, tries: 1 })
resolver.setServers([process.argv[2] ?? '127.0.0.1'])

const resolvesTo = (name: string, address: string): Promise<boolean> =>
  resolver.resolve4(name).then(
    (addresses) => addresses.includes(address),
    () => false,
  )

const main = async (): Promise<void> => {
  console.log('ready')
  for await (const line of createInterface({ input: process.stdin })) {
    const [name, address] = line.split(' ') as [string, string]
    while (!(await resolvesTo(name, address))) await pause(2)
    console.log(`${address} ${Date.now()}`)
  }
}

void main()
