import { Resolver } from 'node:dns/promises'
import { pause } from '../../src/lib/time.ts'

// `dns-watch SERVER NAME...`: asks the server for each name every 25 ms, and prints
// `NAME ADDRESS milliseconds` whenever that is another one, with `-` when there is none.
const [server = '127.0.0.1', ...names] = process.argv.slice(2)
const resolver = new Resolver({ timeout: 500, tries: 1 })
resolver.setServers([server])

/** undefined: the server says nothing. */
const look = async (name: string): Promise<string | undefined> => {
  try {
    return (await resolver.resolve4(name))[0] ?? '-'
  } catch (error) {
    const { code } = error as { code?: string }
    return code === 'ENOTFOUND' || code === 'ENODATA' ? '-' : undefined
  }
}

const watch = async (name: string): Promise<void> => {
  let before: string | undefined
  for (;;) {
    const found = await look(name)
    if (found !== undefined && found !== before) {
      before = found
      console.log(`${name} ${found} ${Date.now()}`)
    }
    await pause(25)
  }
}

// Whoever has started it is gone.
process.stdin.on('end', () => process.exit()).resume()
for (const name of names) void watch(name)
