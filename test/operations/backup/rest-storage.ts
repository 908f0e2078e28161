// A server of restic's REST protocol on loopback, which keeps its files in a map.
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'

/** Gets a request such as `DELETE /locks/0a1b`. The result replaces the usual answer. */
type Interference = (request: string) => number | 'stall' | undefined

type Answer = { status: number; body?: Buffer | string }

const listFolder = (files: Map<string, Buffer>, folder: string): string =>
  JSON.stringify(
    [...files.keys()].flatMap((path) =>
      path.startsWith(folder)
        ? { name: path.replace(folder, ''), size: files.get(path)?.length }
        : [],
    ),
  )

const readRange = (file: Buffer | undefined, range: string | undefined): Answer => {
  if (!file) return { status: 404 }
  const [first = 0, last = file.length] = range?.match(/\d+/g)?.map(Number) ?? []
  return { status: range ? 206 : 200, body: file.subarray(first, last + 1) }
}

export const startRestStorage = async (files = new Map<string, Buffer>()) => {
  let interfere: Interference | undefined
  const server = createServer(async (request, response) => {
    const path = new URL(request.url ?? '', 'http://storage').pathname
    const fault = interfere?.(`${request.method} ${path}`)
    if (fault === 'stall') return
    const upload = await buffer(request).catch(() => undefined)
    if (!upload) return
    const act = (): Answer => {
      if (request.method === 'POST') files.set(path, upload)
      else if (request.method === 'DELETE') files.delete(path)
      else if (path.endsWith('/')) return { status: 200, body: listFolder(files, path) }
      else return readRange(files.get(path), request.headers.range)
      return { status: 200 }
    }
    const { status, body = '' } = fault ? { status: fault } : act()
    response.setHeader('content-type', 'application/vnd.x.restic.rest.v2')
    response.writeHead(status, { 'content-length': body.length }).end(body)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    repository: `rest:http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    files,
    /** Answers the matching requests with that status from now on. Without arguments, all is well again. */
    fail: (requests?: RegExp, fault: ReturnType<Interference> = 403): void => {
      interfere = (request) => (requests?.test(request) ? fault : undefined)
    },
    close: (): void => {
      server.close().closeAllConnections()
    },
  }
}
