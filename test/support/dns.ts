import { resolve } from 'node:path'
import { docker, tryDocker } from './docker.ts'
import { eventually } from './eventually.ts'
import { buildTools } from './tools-image.ts'

/** An image with dig, and with dns-tools/lookup.c built as `lookup-glibc` and `lookup-musl`. */
export const DNS_TOOLS = 'serfnode-test-dns-tools'

export const buildDnsTools = (): Promise<void> =>
  buildTools(DNS_TOOLS, resolve(import.meta.dirname, 'dns-tools'))

type DigResult = { status: string; answers: string[]; text: string }

/** Runs dig in a container. The answers are `TTL TYPE DATA`, in the order received. */
export const dig = async (container: string, ...query: string[]): Promise<DigResult> => {
  const options = ['+tries=1', '+time=30', '+noall', '+comments', '+answer', '+authority']
  const { stdout: text } = await tryDocker(['exec', container, 'dig', ...options, ...query])
  const section = text.split('ANSWER SECTION:\n')[1]?.split('\n\n')[0] ?? ''
  const answers = section
    .split('\n')
    .filter((line) => line !== '')
    .map((line) =>
      line
        .split(/\s+/)
        .filter((_, column) => column !== 0 && column !== 2)
        .join(' '),
    )
  return { status: /status: (\w+)/.exec(text)?.[1] ?? text.trim(), answers, text }
}

/** The data of the answers, sorted. */
export const digAnswers = async (container: string, ...query: string[]): Promise<string[]> =>
  (await dig(container, ...query)).answers
    .map((answer) => answer.split(' ').slice(2).join(' '))
    .sort()

type Resolver = 'glibc' | 'musl' | 'getent'

/** The sorted addresses that a C library finds, if any. `getent` works in any child with glibc. */
export const lookUp = async (
  container: string,
  libc: Resolver,
  name: string,
): Promise<string[]> => {
  const command = libc === 'getent' ? ['getent', 'ahostsv4'] : [`lookup-${libc}`]
  const { stdout } = await tryDocker(['exec', container, ...command, name])
  const addresses = stdout.split('\n').map((line) => line.split(' ')[0] ?? '')
  return [...new Set(addresses.filter(Boolean))].sort()
}

export type LookupStats = {
  lookups: number
  failures: number
  /** The last error. */
  error: string
  /** The durations in microseconds, sorted, at most a thousand. */
  us: number[]
}

/** Looks a name up repeatedly for `ms`, with a pause after each lookup. */
export const lookUpFor = async (
  container: string,
  libc: 'glibc' | 'musl',
  name: string,
  { ms, pauseMs }: { ms: number; pauseMs: number },
): Promise<LookupStats> => {
  const command = [`lookup-${libc}`, name, `${ms}`, `${pauseMs}`]
  return JSON.parse(await docker('exec', container, ...command))
}

export const untilLookup = (
  container: string,
  libc: Resolver,
  name: string,
  addresses: readonly string[],
) =>
  eventually(
    async () => {
      const actual = await lookUp(container, libc, name)
      const expected = [...addresses].sort()
      if (actual.join() !== expected.join()) {
        throw new Error(`${name} resolves to ${actual.join(', ') || 'nothing'} in ${container}`)
      }
    },
    { every: 100 },
  )
