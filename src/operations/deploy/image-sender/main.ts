// The program of the helper container in `send-between-servers.ts`. It packs an image of its engine,
// prints the archive's hash and size, and sends it to the first address that accepts that hash.
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { createReadStream, createWriteStream } from 'node:fs'
import { get } from 'node:http'
import { connect, type Socket } from 'node:net'
import { pipeline } from 'node:stream/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { createGzip } from 'node:zlib'
import { deadlineSignal } from '../../../lib/time.ts'

export type SendRequest = { socketPath: string; image: string; addresses: string[]; port: number }

const ARCHIVE = '/tmp/image.tar.gz'
/** Each ends a sender whose command was killed. */
const [DIAL_TIMEOUT_MS, LIFETIME_MS] = [60_000, 30 * 60_000]
const [ANSWER_TIMEOUT_MS, REDIAL_MS] = [10_000, 200]

const pack = async ({ socketPath, image }: SendRequest): Promise<[hash: string, size: number]> => {
  const path = `/images/get?names=${encodeURIComponent(image)}`
  const [response] = await once(get({ socketPath, path }), 'response')
  if (response.statusCode !== 200) throw new Error(`save ${image}: status ${response.statusCode}`)
  const [hash, gzip, file] = [
    createHash('sha256'),
    createGzip({ level: 1 }),
    createWriteStream(ARCHIVE),
  ]
  await pipeline(
    response,
    gzip.on('data', (chunk) => hash.update(chunk)),
    file,
  )
  return [hash.digest('hex'), file.bytesWritten]
}

/** The receiver starts after the hash is known, and Docker accepts connections before it listens. */
const dial = async (
  host: string,
  port: number,
  hash: string,
  signal: AbortSignal,
): Promise<Socket> => {
  for (;;) {
    const socket = connect({ host, port }).setTimeout(ANSWER_TIMEOUT_MS, () => socket.destroy())
    socket.write(hash)
    const answer = await new Promise((resolve) =>
      socket.once('data', resolve).on('error', resolve).on('close', resolve),
    )
    if (String(answer) === 'ok') return socket.setTimeout(0)
    socket.destroy()
    await sleep(REDIAL_MS, undefined, { signal })
  }
}

const main = async (request: SendRequest): Promise<void> => {
  const [hash, size] = await pack(request)
  process.stdout.write(`${hash} ${size}\n`)
  const signal = deadlineSignal(DIAL_TIMEOUT_MS)
  const socket = await Promise.any(
    request.addresses.map((address) => dial(address, request.port, hash, signal)),
  )
  await Promise.all([pipeline(createReadStream(ARCHIVE), socket), once(socket, 'close')])
}

setTimeout(() => process.exit(1), LIFETIME_MS)
main(JSON.parse(process.argv[2] ?? '')).then(
  () => process.exit(),
  (error: unknown) => process.stdout.write(`${error}\n`, () => process.exit(1)),
)
