// The image's proxy in one container. The apps and the visitors are in this process, at its network's gateway.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http'
import { connect as connectHttp2 } from 'node:http2'
import { type AddressInfo, connect } from 'node:net'
import type { Duplex } from 'node:stream'
import { text } from 'node:stream/consumers'
import type { TestContext } from 'node:test'
import { connect as connectTls } from 'node:tls'
import {
  PROXY_BUNDLE,
  PROXY_COMMAND,
  PROXY_PORTS,
  PROXY_RELOAD_COMMAND,
  PROXY_STOP_SIGNAL,
  PROXY_UID,
} from '../../../src/network/ingress/proxy-command.ts'
import type { ProxyInput } from '../../../src/network/ingress/proxy-input.ts'
import { renderProxyBundle } from '../../../src/network/ingress/render-bundle.ts'
import { docker, inspect, sweep, TEST_LABEL } from '../../support/docker.ts'
import { PATIENCE_MS } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { ROOT, toInput, toRoute } from './inputs.ts'

/** `preamble` precedes all other bytes of the connection. */
type Sent = {
  method?: string
  /** Instead of the URL's. */
  path?: string
  headers?: Record<string, string>
  auth?: string
  body?: Buffer
  preamble?: string
}

/** Describes each request in its answer. `/held` sends one line and waits, `/slow` only waits, and the first `/drop` of a method gets no answer. */
const startApp = async (name: string, address: string) => {
  const held: ServerResponse[] = []
  const dropped: unknown[] = []
  const webSockets: Duplex[] = []
  const server = createServer({ maxHeaderSize: 65_536 }, (incoming, response) => {
    const { url, headers, socket, method } = incoming
    let bytes = 0
    incoming.on('data', (part) => {
      bytes += part.length
    })
    incoming.on('end', () => {
      if (url === '/drop' && !dropped.includes(method)) {
        dropped.push(method)
        socket.destroy()
      } else if (/^\/(held|slow)\b/.test(url ?? '')) {
        held.push(response)
        if (url?.startsWith('/held')) response.write('first\n')
      } else
        response.end(JSON.stringify({ app: name, url, headers, bytes, peer: socket.remotePort }))
    })
  })
  server.on('upgrade', (_, socket) => {
    webSockets.push(socket)
    // The example of RFC 6455.
    const accept = 'Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo='
    socket.write(
      `HTTP/1.1 101 OK\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n${accept}\r\n\r\n`,
    )
    socket.on('error', () => socket.destroy()).pipe(socket)
  })
  await once(server.listen(0, address).unref(), 'listening')
  return { held, dropped, webSockets, port: (server.address() as AddressInfo).port }
}

const createVisitor = (address: string) => {
  /** Sends the path as it is written. */
  const open = (url: string, { body, preamble, headers, ...options }: Sent = {}) => {
    const { name, path, scheme } = toRoute(url)
    const socket = connect(PROXY_PORTS[scheme], address)
    if (preamble) socket.write(preamble)
    const createConnection = () =>
      scheme === 'http' ? socket : connectTls({ socket, servername: name, ca: ROOT })
    const signal = AbortSignal.timeout(PATIENCE_MS)
    return request({
      path,
      ...options,
      headers: { host: name, ...headers },
      maxHeaderSize: 65_536,
      createConnection,
      signal,
    }).end(body)
  }
  const start = async (url: string, sent?: Sent): Promise<IncomingMessage> =>
    (await once(open(url, sent), 'response'))[0]
  const ask = async (url: string, sent?: Sent) => {
    const response = await start(url, sent)
    return {
      status: response.statusCode,
      headers: response.headers,
      location: response.headers.location,
      body: await text(response),
    }
  }
  const echo = async (url: string, sent?: Sent) => {
    const { status, body } = await ask(url, sent)
    assert.equal(status, 200, `${url}: ${status} ${body}`)
    return JSON.parse(body)
  }
  /** For each URL: `APP PATH`, `308 LOCATION`, or the status. */
  const expect = async (expected: Record<string, string | number>, sent?: Sent) => {
    const seen: Record<string, unknown> = {}
    for (const url of Object.keys(expected)) {
      const { status, location, body } = await ask(url, sent)
      const echoed = body.startsWith('{') && JSON.parse(body)
      if (echoed) seen[url] = `${echoed.app} ${echoed.url}`
      else seen[url] = location ? `${status} ${location}` : status
    }
    assert.deepEqual(seen, expected)
  }
  const openHttp2 = (t: TestContext) => {
    const options = { ca: ROOT, servername: 'shop.test' }
    const session = connectHttp2(`https://${address}:${PROXY_PORTS.https}`, options)
    t.after(() => session.destroy())
    return session
  }
  return { open, openHttp2, start, ask, echo, expect }
}

export const startProxy = async (name: string) => {
  sweep(name)
  const label = `--label=${TEST_LABEL}=${name}`
  await docker('network', 'create', label, name)
  const limits = [`--user=${PROXY_UID}`, '--cap-drop=ALL', `--stop-signal=${PROXY_STOP_SIGNAL}`]
  const [program, ...args] = PROXY_COMMAND
  await docker(
    'run',
    '-d',
    label,
    `--name=${name}`,
    `--network=${name}`,
    ...limits,
    `--entrypoint=${program}`,
    IMAGE,
    ...args,
  )
  const { IPAddress: address, Gateway: gateway } = (await inspect(name)).NetworkSettings.Networks[
    name
  ]
  const [a, b] = await Promise.all([startApp('a', gateway), startApp('b', gateway)])
  const deliver = (bundle: string) =>
    new Promise<{ isLoaded: boolean; output: string }>((resolve) => {
      const script = `cat >${PROXY_BUNDLE.path} && ${PROXY_RELOAD_COMMAND.join(' ')} 2>&1`
      execFile(
        'docker',
        ['exec', '-i', name, 'sh', '-c', script],
        { timeout: PATIENCE_MS },
        (error, output) => resolve({ isLoaded: !error, output }),
      ).stdin?.end(bundle)
    })
  const load = async (input: Partial<ProxyInput>) =>
    assert.deepEqual(await deliver(renderProxyBundle(toInput(input))), {
      isLoaded: true,
      output: '',
    })
  const route: typeof toRoute = (url, more) =>
    toRoute(url, { address: gateway, port: a.port, ...more })
  /** For the slots 1 to 3: further addresses of the gateway. */
  const addressOf = (slot: string): string => gateway.replace(/\d+$/, `20${slot}`)
  const addAddresses = async (): Promise<void> => {
    const bridge = `br-${(await docker('network', 'inspect', '-f', '{{.Id}}', name)).slice(0, 12)}`
    const lines = ['1', '2', '3'].map(
      (slot) => `ip address replace ${addressOf(slot)}/32 dev ${bridge}`,
    )
    const flags = ['--rm', '--network=host', '--cap-add=NET_ADMIN', '--entrypoint=sh']
    await docker('run', ...flags, IMAGE, '-c', lines.join(' && '))
  }
  return {
    addressOf,
    addAddresses,
    name,
    address,
    gateway,
    a,
    b,
    deliver,
    load,
    route,
    ...createVisitor(address),
  }
}

export type TestProxy = Awaited<ReturnType<typeof startProxy>>
