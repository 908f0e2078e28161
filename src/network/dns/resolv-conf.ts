import { access, constants, open, rename, writeFile } from 'node:fs/promises'
import { isIP } from 'node:net'
import { join } from 'node:path'
import { OutputError } from '../../cluster/outputs/output.ts'
import { writeInPlace } from '../../cluster/outputs/write-in-place.ts'
import { createSerialQueue } from '../../lib/async.ts'
import { createFileChangeGuard, readFileIfExists } from '../../lib/files.ts'

/** Far more than any resolv.conf. */
const BYTES_MAX = 64 * 1024

export type ResolvConfOptions = {
  /** The node's resolv.conf, which its children share. */
  path: string
  /** Where the text of before is kept as `resolv.conf`, and its servers as `upstream`. */
  folder: string
  /** Where our DNS listens. */
  address: string
  /** All addresses of ours: asked for something else, they would ask themselves. */
  own: readonly string[]
  /** Servers to ask in place of those in the file. */
  overrides?: readonly string[]
}

/** The node's resolv.conf, led to our DNS and back. */
export const createResolvConf = (options: ResolvConfOptions) => {
  const { path, folder, address, own, overrides = [] } = options
  const kept = join(folder, 'resolv.conf')
  const upstream = join(folder, 'upstream')
  let wasEmpty = false
  let last: ReadonlySet<string> = new Set()
  // Each file is written beside its place first, and two writers would share that.
  const takeTurn = createSerialQueue()

  const serversIn = (original: string): string[] =>
    overrides.length > 0 ? [...overrides] : upstreamServers(original, own)

  const keep = (original: string): Promise<void> =>
    takeTurn(async () => {
      await replace(upstream, renderUpstream(serversIn(original), last))
      await replace(kept, original)
    })
  const servers = async (): Promise<string[]> =>
    serversIn((await readFileIfExists(kept, 'latin1')) ?? '')

  const untouched = createFileChangeGuard([path, kept])

  /** Whether it led to us already. */
  const point = async (): Promise<boolean> => {
    const text = await readSome(path)
    // Somebody may be between his truncate and his write.
    const isEmpty = text.trim() === ''
    const wait = isEmpty && !wasEmpty
    wasEmpty = isEmpty
    if (wait) return false
    if (!isManaged(text) && !isEmpty) await keep(text)
    const original = await readFileIfExists(kept, 'latin1')
    if (original === undefined) return false
    const wanted = renderManaged(original, address)
    if (text === wanted) return true
    await writeInPlace(path, (now) => (now === text ? wanted : now))
    return false
  }

  return {
    /** Why it cannot be led to us: somebody may have mounted his own; undefined: it can. */
    whyNot: async (): Promise<string | undefined> =>
      access(path, constants.W_OK).then(
        () => undefined,
        (error: unknown) => `${path} cannot be written: ${(error as NodeJS.ErrnoException).code}`,
      ),
    /** Notes what Docker made of it, so that dnsmasq knows whom to ask. */
    note: async (): Promise<void> => {
      const text = await readSome(path)
      if (!isManaged(text)) await keep(text)
      // A node that was killed led it here: a container whose network we share has it still.
      else if ((await readFileIfExists(kept)) === undefined) await keep(recoverOriginal(text))
    },
    /** The servers that dnsmasq asks for all else, in the order of resolv.conf. */
    upstream: servers,
    /** Has dnsmasq ask these behind the others, until it is told otherwise. */
    askLast: (some: readonly string[]): Promise<void> =>
      takeTurn(async () => {
        last = new Set(some)
        const wanted = renderUpstream(await servers(), last)
        const text = await readFileIfExists(upstream)
        if (text !== undefined && text !== wanted) await replace(upstream, wanted)
      }),
    /** Leads to our DNS, whoever has written the file since. */
    point: (): Promise<void> => untouched.unless(point, { isNew: false }),
    /** Makes it again what it was before. */
    back: async (): Promise<void> => {
      const original = await readFileIfExists(kept, 'latin1')
      if (original === undefined) return
      await writeInPlace(path, (text) => (isManaged(text) ? original : text))
    },
  }
}

export type ResolvConf = ReturnType<typeof createResolvConf>

// Children may write into it, as much as they like.
const readSome = async (path: string): Promise<string> => {
  const file = await open(path, 'r')
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(BYTES_MAX + 1), 0, BYTES_MAX + 1, 0)
    if (bytesRead <= BYTES_MAX) return buffer.toString('latin1', 0, bytesRead)
  } finally {
    await file.close()
  }
  const message = `read ${path}: more than ${BYTES_MAX} bytes`
  throw new OutputError('not-written', message, { retryable: true })
}

// dnsmasq follows `upstream` and must never see half of it.
const replace = async (path: string, text: string): Promise<void> => {
  await writeFile(`${path}.new`, text, { encoding: 'latin1', mode: 0o644 })
  await rename(`${path}.new`, path)
}

const MARK = '# kept by serfnode'

/** Whether a resolv.conf is one of ours. */
export const isManaged = (text: string): boolean => text.startsWith(MARK)

/**
 * The resolv.conf that leads to our DNS: search domains and options as they were, and only one
 * server. A second one would be asked for our names too: musl asks all and believes the first.
 */
export const renderManaged = (original: string, address: string): string => {
  const rest = original.split('\n').filter((line) => !SERVER.test(line))
  const before = serversOf(original).join(' ') || 'none'
  return [`${MARK}; servers before: ${before}`, `nameserver ${address}`, ...rest].join('\n')
}

/** What `ours` was made of, as far as it tells: its own servers are noted in its first line. */
export const recoverOriginal = (ours: string): string => {
  const [mark = '', ...rest] = ours.split('\n')
  const servers = (mark.split('servers before: ')[1] ?? '').split(' ').filter(isServer)
  return [
    ...servers.map((server) => `nameserver ${server}`),
    ...rest.filter((line) => !SERVER.test(line)),
  ].join('\n')
}

/** The servers to ask for all else; `own` are addresses of ours. */
export const upstreamServers = (original: string, own: readonly string[]): string[] =>
  serversOf(original).filter((server) => server !== '0.0.0.0' && !own.includes(server))

/** A resolv.conf of `servers`, with those in `last` behind the others. */
export const renderUpstream = (servers: readonly string[], last: ReadonlySet<string>): string =>
  [...servers.filter((one) => !last.has(one)), ...servers.filter((one) => last.has(one))]
    .map((server) => `nameserver ${server}\n`)
    .join('')

const SERVER = /^\s*nameserver\s+(\S+)/
/** What resolvers take; the rest of them was never asked. */
const SERVERS_MAX = 3

const serversOf = (text: string): string[] =>
  text
    .split('\n')
    .flatMap((line) => SERVER.exec(line)?.[1] ?? [])
    .filter(isServer)
    .slice(0, SERVERS_MAX)

const isServer = (text: string): boolean => isIP(text.replace(/%\w+$/, '')) !== 0
