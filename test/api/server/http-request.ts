import { type IncomingHttpHeaders, type IncomingMessage, request } from 'node:http'

export type ServerAddress = { socketPath: string } | { port: number }
export type TestRequest = {
  method?: string
  headers?: Record<string, string>
  body?: unknown
  /** As it is, in place of `body`. */
  raw?: string | Buffer
}
export type TestResponse = { status: number; headers: IncomingHttpHeaders; text: string }

/** Begins a request and gives the answer as soon as its headers are there. */
export const openRequest = (
  to: ServerAddress,
  path: string,
  asking: TestRequest = {},
): Promise<IncomingMessage> =>
  new Promise((resolve, reject) => {
    const { method = 'GET', headers = {}, body, raw } = asking
    const text = raw ?? (body === undefined ? undefined : JSON.stringify(body))
    const type = body === undefined ? {} : { 'content-type': 'application/json' }
    const length = text === undefined ? {} : { 'content-length': Buffer.byteLength(text) }
    const place = 'port' in to ? { host: '127.0.0.1', port: to.port } : to
    const asked = request(
      { ...place, path, method, agent: false, headers: { ...type, ...length, ...headers } },
      resolve,
    )
    asked.on('error', reject)
    asked.end(text)
  })

const readAll = async (answer: IncomingMessage): Promise<TestResponse> => {
  let text = ''
  answer.setEncoding('utf8')
  for await (const piece of answer) text += piece
  return { status: answer.statusCode ?? 0, headers: answer.headers, text }
}

export const sendRequest = async (
  to: ServerAddress,
  path: string,
  asking: TestRequest = {},
): Promise<TestResponse> => readAll(await openRequest(to, path, asking))

/** The JSON of an answer that must be a 200. */
export const get = async (
  to: ServerAddress,
  path: string,
  headers: Record<string, string> = {},
) => {
  const { status, text } = await sendRequest(to, path, { headers })
  if (status !== 200) throw new Error(`${path}: ${status} ${text}`)
  return JSON.parse(text)
}

/** The code of the problem that the answer is. */
export const getErrorCode = async (
  to: ServerAddress,
  path: string,
  asking: TestRequest = {},
): Promise<string> => {
  const answer = await openRequest(to, path, asking)
  // It may be a stream that never ends.
  if (answer.statusCode === 200) {
    answer.destroy()
    throw new Error(`${path} was not refused`)
  }
  const { status, headers, text } = await readAll(answer)
  const problem = JSON.parse(text)
  if (headers['content-type'] !== 'application/problem+json' || problem.status !== status) {
    throw new Error(`no problem: ${status} ${text}`)
  }
  return `${status} ${problem.code}`
}
