import { type IncomingHttpHeaders, type IncomingMessage, request } from 'node:http'

export type ServerAddress = { socketPath: string } | { port: number }
export type TestRequest = {
  method?: string
  headers?: Record<string, string>
  body?: unknown
  /** Sent unchanged, instead of `body`. */
  raw?: string | Buffer
}
export type TestResponse = { status: number; headers: IncomingHttpHeaders; text: string }

/** Sends a request and resolves as soon as the response headers arrive. */
export const openRequest = (
  server: ServerAddress,
  path: string,
  options: TestRequest = {},
): Promise<IncomingMessage> =>
  new Promise((resolve, reject) => {
    const { method = 'GET', headers = {}, body, raw } = options
    const text = raw ?? (body === undefined ? undefined : JSON.stringify(body))
    const type = body === undefined ? {} : { 'content-type': 'application/json' }
    const length = text === undefined ? {} : { 'content-length': Buffer.byteLength(text) }
    const target = 'port' in server ? { host: '127.0.0.1', port: server.port } : server
    const outgoing = request(
      { ...target, path, method, agent: false, headers: { ...type, ...length, ...headers } },
      resolve,
    )
    outgoing.on('error', reject)
    outgoing.end(text)
  })

const readAll = async (response: IncomingMessage): Promise<TestResponse> => {
  let text = ''
  response.setEncoding('utf8')
  for await (const chunk of response) text += chunk
  return { status: response.statusCode ?? 0, headers: response.headers, text }
}

export const sendRequest = async (
  server: ServerAddress,
  path: string,
  options: TestRequest = {},
): Promise<TestResponse> => readAll(await openRequest(server, path, options))

/** The parsed JSON of a response that must have status 200. */
export const get = async (
  server: ServerAddress,
  path: string,
  headers: Record<string, string> = {},
) => {
  const { status, text } = await sendRequest(server, path, { headers })
  if (status !== 200) throw new Error(`${path}: ${status} ${text}`)
  return JSON.parse(text)
}

/** `<status> <code>` of a response that must be a problem. */
export const getErrorCode = async (
  server: ServerAddress,
  path: string,
  options: TestRequest = {},
): Promise<string> => {
  const response = await openRequest(server, path, options)
  // It may be a stream that never ends.
  if (response.statusCode === 200) {
    response.destroy()
    throw new Error(`${path} was not refused`)
  }
  const { status, headers, text } = await readAll(response)
  const problem = JSON.parse(text)
  if (headers['content-type'] !== 'application/problem+json' || problem.status !== status) {
    throw new Error(`not a problem response: ${status} ${text}`)
  }
  return `${status} ${problem.code}`
}
