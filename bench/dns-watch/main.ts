import { Resolver } from 'node:dns/promises'
import { pause } from '../../src/lib/time.ts'

// `dns-watch SERVER NAME...` resolves each name every 25 ms and prints `NAME ADDRESS milliseconds`
// whenever the address changes. `-` means that the name has no address.
const [server = '127.0.0.1', ...names] = process.argv.slice(2)
const resolver = new Resolver({ timeout: 500, tries: 1 })
resolver.setServers([server])

/** Returns undefined when the server does not respond. */
const lookup = async (name: string): Promise<string | undefined> => {
  try {
    return (await resolver.resolve4(name))[0] ?? '-'
  } catch (error) {
    const { code } = error as { code?: string }
    return code === 'ENOTFOUND' || code === 'ENODATA' ? '-' : undefined
  }
}

const watch = async (name: string): Promise<void> => {
  let previous: string | undefined
  for (;;) {
    const address = await lookup(name)
    if (address !== undefined && address !== previous) {
      previous = address
      console.log(`${name} ${address} ${Date.now()}`)
    }
    await pause(25)
  }
}

// Exit when the parent process is gone.
process.stdin.on('end', () => process.exit()).resume()
for (const name of names) void watch(name)
