// The requests by which `up` tries a URL: through the proxy as a browser would, and to the app itself.
import { once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'
import { connect as connectHttp2 } from 'node:http2'
import type { Duplex } from 'node:stream'
import { connect as connectTls } from 'node:tls'
import { deadlineSignal } from '../../lib/time.ts'
import type { Route } from '../../spec/ingress/routes.ts'
import { type AppFacts, type AppProtocol, MAX_REDIRECTS, type UrlAnswer } from './diagnose-url.ts'

export type Dial = () => Promise<Duplex>

const ANSWER_MS = 10_000
/** A server of another protocol may wait for more bytes. */
const HANDSHAKE_MS = 2_000

/** Undefined if the server does not answer. Rejects only if `dial` does. */
const converse = async <T>(
  dial: Dial,
  timeoutMs: number,
  talk: (socket: Duplex, signal: AbortSignal) => Promise<T>,
): Promise<T | undefined> => {
  const socket = await dial()
  const result = await talk(socket, deadlineSignal(timeoutMs)).catch(() => undefined)
  socket.destroy()
  return result
}

/** The hosts have confirmed their certificate, and this machine may lack its root. */
const startTls = (socket: Duplex, { hostname }: URL): Duplex =>
  connectTls({ socket, servername: hostname, rejectUnauthorized: false }).on('error', () => {})

const get = (dial: Dial, url: URL, timeoutMs: number, cookie = '') =>
  converse(dial, timeoutMs, async (socket, signal): Promise<IncomingMessage> => {
    const sent = request({
      path: url.pathname + url.search,
      headers: {
        host: url.host,
        accept: 'text/html,*/*',
        'user-agent': 'serfnode-up',
        ...(cookie && { cookie }),
      },
      maxHeaderSize: 65_536,
      createConnection: () => (url.protocol === 'https:' ? startTls(socket, url) : socket),
    })
    const [response] = await once(sent.on('error', () => {}).end(), 'response', { signal })
    return response.on('error', () => {})
  })

/** Follows the redirects for which `findDial` has a way, with the cookies that they set. */
export const followUrl = async (
  start: URL,
  findDial: (url: URL) => Dial | undefined,
): Promise<UrlAnswer[]> => {
  const [answers, cookies] = [[] as UrlAnswer[], new Map<string, string>()]
  for (let url: URL | undefined = start; url && answers.length <= MAX_REDIRECTS; ) {
    const dial = findDial(url)
    if (!dial) break
    const response = await get(dial, url, ANSWER_MS, [...cookies.values()].join('; '))
    const { statusCode: status = 0, headers = {} } = response ?? {}
    for (const [pair = ''] of (headers['set-cookie'] ?? []).map((line) => line.split(';')))
      cookies.set(pair.split('=')[0] ?? '', pair)
    const target = status >= 300 && status < 400 ? headers.location : undefined
    const location: URL | undefined =
      target && URL.canParse(target, url.href) ? new URL(target, url) : undefined
    answers.push({ url, ...(response && { status }), ...(location && { location }) })
    url = location
  }
  return answers
}

/** It tries the route's protocol first, so that a correct app logs no garbage. */
export const askApp = async (dial: Dial, route: Route, start: URL): Promise<AppFacts> => {
  const readStatus = async (scheme: string, path: string): Promise<number | undefined> =>
    (await get(dial, new URL(`${scheme}://${start.host}${path}`), HANDSHAKE_MS))?.statusCode
  const speaks: Record<AppProtocol, () => Promise<unknown>> = {
    // nginx and Go answer plain HTTP at a TLS port with 400.
    http: async () => {
      const status = await readStatus('http', route.strip_path ? '/' : route.path)
      return status === 400 ? !(await speaks.https()) : status
    },
    https: () =>
      converse(dial, HANDSHAKE_MS, (socket, signal) =>
        once(startTls(socket, start), 'secureConnect', { signal }),
      ),
    h2c: () =>
      converse(dial, HANDSHAKE_MS, (socket, signal) => {
        const session = connectHttp2(`http://${start.host}`, { createConnection: () => socket })
        const settings = once(
          session.on('error', () => {}),
          'remoteSettings',
          { signal },
        )
        return settings.finally(() => session.destroy())
      }),
  }
  const configured = route.protocol ?? 'http'
  for (const protocol of new Set([configured, 'https', 'http', 'h2c'] as const)) {
    if (!(await speaks[protocol]())) continue
    if (protocol !== configured || protocol === 'h2c' || route.path === '') return { protocol }
    const status = await readStatus(protocol, route.strip_path ? `${route.path}/` : '/')
    return { protocol, servesOtherPath: status !== undefined && status < 400 }
  }
  return {}
}
