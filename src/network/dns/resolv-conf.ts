import { access, constants, open } from 'node:fs/promises'
import { isIP } from 'node:net'
import { join } from 'node:path'
import { OutputError } from '../../cluster/outputs/output.ts'
import { writeInPlace } from '../../cluster/outputs/write-in-place.ts'
import { createSerialQueue } from '../../lib/async.ts'
import { createFileChangeGuard } from '../../lib/file-change-guard.ts'
import { readFileIfExists, writeAtomic } from '../../lib/files.ts'

/** Far larger than any real resolv.conf. */
const MAX_BYTES = 64 * 1024

type ResolvConfOptions = {
  /** The node's resolv.conf, which its children share. */
  path: string
  /** Holds the original file as `resolv.conf`, and its servers as `upstream`. */
  folder: string
  /** The address of the node's DNS server. */
  address: string
  /** All addresses of the node's DNS servers. As upstreams they would loop. */
  localAddresses: readonly string[]
  /** Upstream servers to use instead of those in the file. */
  overrides?: readonly string[]
}

/** Points the node's resolv.conf at the node's DNS server, and restores it. */
export const createResolvConf = (options: ResolvConfOptions) => {
  const { path, folder, address, localAddresses, overrides = [] } = options
  const originalPath = join(folder, 'resolv.conf')
  const upstreamPath = join(folder, 'upstream')
  let saved: string | undefined
  let wasEmpty = false
  let demoted: ReadonlySet<string> = new Set()
  // Two concurrent writers would share a temporary file.
  const serialized = createSerialQueue()

  const serversIn = (original: string): string[] =>
    overrides.length > 0 ? [...overrides] : upstreamServers(original, localAddresses)

  const save = (original: string): Promise<void> =>
    serialized(async () => {
      await replaceAtomically(upstreamPath, renderUpstream(serversIn(original), demoted))
      await replaceAtomically(originalPath, original)
      saved = original
    })
  const servers = async (): Promise<string[]> =>
    serversIn(saved ?? (await readFileIfExists(originalPath, 'latin1')) ?? '')

  const guard = createFileChangeGuard([path, originalPath])

  /** Resolves to true if the file was already right. */
  const applyManaged = async (): Promise<boolean> => {
    const text = await readLimited(path)
    // An empty file may be between another program's truncate and write, so wait one check.
    const isEmpty = text.trim() === ''
    const wait = isEmpty && !wasEmpty
    wasEmpty = isEmpty
    if (wait) return false
    if (!isManaged(text) && !isEmpty) await save(text)
    const original = await readFileIfExists(originalPath, 'latin1')
    if (original === undefined) return false
    const desired = renderManaged(original, address)
    if (text === desired) return true
    await writeInPlace(path, (current) => (current === text ? desired : current))
    return false
  }

  return {
    /** Why the file cannot be changed, such as a read-only mount; undefined if it can. */
    findWriteProblem: async (): Promise<string | undefined> =>
      access(path, constants.W_OK).then(
        () => undefined,
        (error: unknown) => `${path} cannot be written: ${(error as NodeJS.ErrnoException).code}`,
      ),
    /** Saves the original file, from which dnsmasq gets its upstream servers. */
    saveOriginal: async (): Promise<void> => {
      const text = await readLimited(path)
      if (!isManaged(text)) await save(text)
      // A killed node left it managed. The file survives if it belongs to another container's
      // network.
      else if ((await readFileIfExists(originalPath)) === undefined)
        await save(recoverOriginal(text))
    },
    /** The upstream servers, in the order of the original file. */
    upstream: servers,
    /** Moves these servers to the end of dnsmasq's list, until the next call. */
    demote: (slowServers: readonly string[]): Promise<void> =>
      serialized(async () => {
        demoted = new Set(slowServers)
        const desired = renderUpstream(await servers(), demoted)
        const text = await readFileIfExists(upstreamPath)
        if (text !== undefined && text !== desired) await replaceAtomically(upstreamPath, desired)
      }),
    /** Points the file at the node's DNS server, even if another program has rewritten it. */
    takeOver: (): Promise<void> => guard.runIfChanged(applyManaged, { isNew: false }),
    watch: guard.watch,
    restore: async (): Promise<void> => {
      const original = await readFileIfExists(originalPath, 'latin1')
      if (original === undefined) return
      await writeInPlace(path, (text) => (isManaged(text) ? original : text))
    },
  }
}

export type ResolvConf = ReturnType<typeof createResolvConf>

// The read is limited because children can write to the file.
const readLimited = async (path: string): Promise<string> => {
  const file = await open(path, 'r')
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(MAX_BYTES + 1), 0, MAX_BYTES + 1, 0)
    if (bytesRead <= MAX_BYTES) return buffer.toString('latin1', 0, bytesRead)
  } finally {
    await file.close()
  }
  const message = `read ${path}: more than ${MAX_BYTES} bytes`
  throw new OutputError('not-written', message, { retryable: true })
}

// dnsmasq watches `upstream`, and must never see a partial file.
const replaceAtomically = (path: string, text: string): Promise<void> =>
  writeAtomic(path, Buffer.from(text, 'latin1'))

const MARK = '# kept by serfnode'

const isManaged = (text: string): boolean => text.startsWith(MARK)

/**
 * The original with our DNS as its only server; search domains and options are kept. A second server
 * would get the cluster's names too: musl queries all servers and accepts the first answer.
 */
const renderManaged = (original: string, address: string): string => {
  const rest = original.split('\n').filter((line) => !NAMESERVER_LINE.test(line))
  const originalServers = parseServers(original).join(' ') || 'none'
  return [`${MARK}; servers before: ${originalServers}`, `nameserver ${address}`, ...rest].join(
    '\n',
  )
}

/** Reconstructs the original from a managed file, whose first line lists the original servers. */
const recoverOriginal = (managed: string): string => {
  const [mark = '', ...rest] = managed.split('\n')
  const servers = (mark.split('servers before: ')[1] ?? '').split(' ').filter(isServerAddress)
  return [
    ...servers.map((server) => `nameserver ${server}`),
    ...rest.filter((line) => !NAMESERVER_LINE.test(line)),
  ].join('\n')
}

const upstreamServers = (original: string, localAddresses: readonly string[]): string[] =>
  parseServers(original).filter(
    (server) => server !== '0.0.0.0' && !localAddresses.includes(server),
  )

/** A resolv.conf with `servers`, those in `demoted` last. */
const renderUpstream = (servers: readonly string[], demoted: ReadonlySet<string>): string =>
  [
    ...servers.filter((server) => !demoted.has(server)),
    ...servers.filter((server) => demoted.has(server)),
  ]
    .map((server) => `nameserver ${server}\n`)
    .join('')

const NAMESERVER_LINE = /^\s*nameserver\s+(\S+)/
/** Resolvers ignore any further servers. */
const MAX_SERVERS = 3

const parseServers = (text: string): string[] =>
  text
    .split('\n')
    .flatMap((line) => NAMESERVER_LINE.exec(line)?.[1] ?? [])
    .filter(isServerAddress)
    .slice(0, MAX_SERVERS)

const isServerAddress = (text: string): boolean => isIP(text.replace(/%\w+$/, '')) !== 0
