// Mock name servers on a lab host, and lookups in its containers.
import { join } from 'node:path'
import { untilMatch } from '../eventually.ts'
import { IMAGE } from '../images.ts'
import type { LabHost } from './host.ts'

/** The server at this address answers with 192.0.2.N. There are servers 1 to 3. */
export const nameServer = (number: number): string => `198.51.100.${number}`
/** A local resolver, as that of systemd. */
export const STUB = '127.0.0.53'
export const SECOND_STUB = '127.0.0.54'

/** Starts the servers, which end with the host. */
export const startNameServers = async (host: LabHost): Promise<void> => {
  const addresses = [...[1, 2, 3].map(nameServer), STUB, SECOND_STUB]
  const script = `for n in 1 2 3 9; do ip address add 198.51.100.$n/32 dev lo; done
    setsid -f node "$@" >/run/name-servers.log 2>&1 </dev/null`
  const program = join(import.meta.dirname, 'mock-name-servers.mjs')
  await host.exec(['sh', '-ec', script, 'sh', program, ...addresses])
  await untilMatch(() => host.exec(['cat', '/run/name-servers.log']), /^listening$/)
}

/** The file is the host's own, if this machine has one. */
export const useNameServers = (host: LabHost, ...servers: string[]): Promise<string> => {
  const lines = [...servers.map((server) => `nameserver ${server}`), 'search lan.example']
  const script = `test -e /etc/resolv.conf && printf '%s\\n' "$@" >/etc/resolv.conf`
  return host.exec(['sh', '-c', script, 'sh', ...lines])
}

/** A service whose first act is a lookup. */
export const LOOKING_UP = {
  image: IMAGE,
  entrypoint: [
    'sh',
    '-c',
    'rm -f /first; getent hosts first.example >/next; mv /next /first; exec sleep 1d',
  ],
  stop_signal: 'SIGKILL',
  tmpfs: ['/serfnode'],
}

/** The result of that lookup. */
export const firstLookup = (host: LabHost, container: string): Promise<string> =>
  host.docker(
    'exec',
    container,
    'sh',
    '-c',
    'until cut -d" " -f1 /first 2>/dev/null; do sleep 0.1; done',
  )

/** A plain name goes to getaddrinfo, and `TYPE NAME` is one query. A long list becomes its length. */
const LOOK_UP = `
const dns = require('dns').promises
const ask = async (question) => {
  const [name, type] = question.split(' ').reverse()
  const all = type
    ? await new dns.Resolver({ timeout: 5000, tries: 2 }).resolve(name, type)
    : (await dns.lookup(name, { all: true })).map(({ address }) => address)
  return all.length > 9 ? String(all.length) : all.join()
}
Promise.all(process.argv.slice(1).map(async (question) => [question, await ask(question).catch(({ code }) => code)]))
  .then((pairs) => console.log(JSON.stringify(Object.fromEntries(pairs))))`

/** Asks all questions at once. Returns the answer or the error's code for each. */
export const lookUp = async (
  host: LabHost,
  container: string,
  questions: readonly string[],
): Promise<Record<string, string>> => {
  const node = ['-e', 'UV_THREADPOOL_SIZE=64', container, 'node', '-e', LOOK_UP]
  return JSON.parse(await host.docker('exec', ...node, ...questions))
}
