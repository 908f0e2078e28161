import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import * as v from 'valibot'
import { ShortStringSchema } from '../../api/schema/requests.ts'
import { createGuard } from '../../api/server/guard.ts'
import { HttpError } from '../../api/server/http-error.ts'
import { parseBody } from '../../api/server/parse-body.ts'
import { toProblem } from '../../api/server/problem.ts'
import { readJson } from '../../api/server/read-body.ts'
import { json, type RouteResponse } from '../../api/server/route.ts'
import { sendResponse } from '../../api/server/send.ts'
import { joinHostPort } from '../../lib/net.ts'
import { createClusterMonitor } from '../collect/monitor.ts'
import { childController } from '../collect/watch.ts'
import type { NodeLinks } from '../link.ts'
import { explainError } from '../plain-text.ts'
import { createDashboardRoutes, type DashboardRoutesOptions } from './routes.ts'
import { createSessions } from './sessions.ts'

const SessionBodySchema = v.strictObject({ code: ShortStringSchema })

export type DashboardOptions = Omit<DashboardRoutesOptions, 'cluster'> & {
  links: NodeLinks
  /** The directory with the bundle of `browser/`. */
  assetDir: string
  listenAddress: { host: string; port: number }
  /** A certificate with its key, in PEM. If absent, the server uses plain HTTP. */
  certificate?: string | undefined
}

const STATIC_FILES = [
  ['/', 'index.html', 'text/html'],
  ['/main.js', 'main.js', 'text/javascript'],
  ['/style.css', 'style.css', 'text/css'],
] as const

const SECURITY_HEADERS = {
  'content-security-policy': [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "connect-src 'self'",
    'img-src data:',
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
  ].join('; '),
  'cross-origin-opener-policy': 'same-origin',
  'referrer-policy': 'same-origin',
}

const STALLED_MS = 30_000

/** Serves the dashboard until the signal aborts. `invite` returns an address for one browser. */
export const serveDashboard = async (options: DashboardOptions): Promise<{ invite(): string }> => {
  const { links, assetDir, listenAddress, certificate } = options
  const { signal } = childController(options.signal)
  const scheme = certificate ? 'https' : 'http'
  const guard = createGuard({ hosts: [], scheme })
  const sessions = createSessions()
  const routes = createDashboardRoutes({
    ...options,
    signal,
    cluster: createClusterMonitor(links, signal),
  })
  const files = new Map<string, RouteResponse>()
  for (const [path, name, type] of STATIC_FILES) {
    files.set(path, { type: `${type}; charset=utf-8`, body: await readFile(join(assetDir, name)) })
  }

  const handle = async (request: IncomingMessage, closed: AbortSignal): Promise<RouteResponse> => {
    const { method, url = '', headers } = request
    // Static files reveal nothing about the cluster, and the address may be opened from another site, such as a web terminal.
    const file = method === 'GET' && files.get(url)
    if (file) return file
    guard(headers)
    if (method === 'POST' && url === '/session') {
      const session = sessions.redeem(parseBody(SessionBodySchema, await readJson(request)).code)
      if (session) return json({ session })
    }
    // Not a cookie, which the browser would also send to every other port of this machine.
    if (!sessions.has(headers.authorization?.replace(/^Bearer /, '') ?? '')) {
      throw new HttpError(
        'unauthorized',
        'this address has already been used, or is more than a minute old',
      )
    }
    const route = method === 'POST' && routes.get(url)
    if (!route) throw new HttpError('no-route', 'there is nothing at this address')
    return route(await readJson(request), closed)
  }

  const onRequest = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const closed = childController(signal)
    response.on('close', () => closed.abort())
    const result = await handle(request, closed.signal).catch((error: unknown) => ({
      ...json({ detail: explainError(error, options.commandPrefix) }),
      status: toProblem(error).status,
    }))
    await sendResponse(
      response,
      { ...result, headers: SECURITY_HEADERS },
      { withoutBody: false, stalledMs: STALLED_MS },
    ).catch(() => response.destroy())
  }

  const timeouts = { headersTimeout: 10_000, requestTimeout: 15_000 }
  const server = certificate
    ? createTlsServer(
        { ...timeouts, cert: certificate, key: certificate, handshakeTimeout: 10_000 },
        onRequest,
      )
    : createServer(timeouts, onRequest)
  server.maxConnections = 256
  await once(server.listen({ ...listenAddress, signal }), 'listening')
  signal.addEventListener('abort', () => server.closeAllConnections())
  const authority = joinHostPort(listenAddress.host, (server.address() as AddressInfo).port)
  // The code is in the fragment, so that link previews do not use it up and logs do not contain it.
  return { invite: () => `${scheme}://${authority}/#code=${sessions.invite()}` }
}
