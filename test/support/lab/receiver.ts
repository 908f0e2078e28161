import { eventually } from '../eventually.ts'
import type { LabHost } from './host.ts'

/** `at` is in Unix ms. */
export type ReceivedRequest = { at: number; from: string; path: string; body: string }

const PORT = 9099
const FILE = '/srv/received'

const SERVER = `
require('http').createServer(async (request, response) => {
  const entry = { at: Date.now(), from: request.socket.remoteAddress, path: request.url }
  const body = await require('stream/consumers').text(request).catch(() => '')
  require('fs').appendFileSync('${FILE}', JSON.stringify({ ...entry, body }) + '\\n')
  if (!request.url.startsWith('/silent')) response.end()
}).listen(${PORT}, '0.0.0.0')`

/** An HTTP server on a host that records every request. It never answers one for `/silent`. */
export const startReceiver = async (host: LabHost, address = host.address) => {
  const url = `http://${address}:${PORT}`
  await host.exec(['sh', '-c', 'setsid node -e "$1" >/dev/null 2>&1 </dev/null &', 'sh', SERVER])
  await eventually(() => host.exec(['curl', '-fsS', '--noproxy', '*', '-m', '5', url]))
  return {
    url,
    /** Those whose path begins with `prefix`. */
    requests: async (prefix: string): Promise<ReceivedRequest[]> =>
      (await host.exec(['cat', FILE]))
        .split('\n')
        .map((line): ReceivedRequest => JSON.parse(line))
        .filter(({ path }) => path.startsWith(prefix)),
  }
}

export type LabReceiver = Awaited<ReturnType<typeof startReceiver>>
