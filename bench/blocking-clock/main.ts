// Times how long a change takes to reach blocking queries of Consul's API on 127.0.0.1:8500.
// Arguments: the subject (`key`, `role` or `service`), the number of watchers, the number of changes.
// Prints the milliseconds for each watcher and change.
import { once } from 'node:events'
import { Agent, type IncomingMessage, request } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'

const [subject = '', watchers = '1', changes = '1'] = process.argv.slice(2)
const agent = new Agent({ keepAlive: true })
/** Lets all watchers' requests arrive before the change. */
const SETTLE_MS = 200

const call = async (method: string, path: string, body = '', port = 8500) => {
  const sent = request({ host: '127.0.0.1', port, method, path, agent }).end(body)
  const [response] = (await once(sent, 'response')) as [IncomingMessage]
  const answer = await text(response)
  if ((response.statusCode ?? 0) >= 300)
    throw new Error(`${path}: ${response.statusCode} ${answer}`)
  return { index: response.headers['x-consul-index'], answer }
}

type Subject = { path: string; prepare(): Promise<unknown>; change(): Promise<unknown> }

const SERVICE_PATH = '/v1/health/service/web'
const SUBJECTS: Record<string, Subject> = {
  key: {
    path: '/v1/kv/bench',
    prepare: () => call('PUT', '/v1/kv/bench', 'before'),
    change: () => call('PUT', '/v1/kv/bench', 'after'),
  },
  role: {
    path: SERVICE_PATH,
    prepare: () => call('POST', '/v1/undrain', '', 7380),
    change: () => call('POST', '/v1/drain', '', 7380),
  },
  service: {
    path: SERVICE_PATH,
    prepare: () => call('PUT', '/v1/agent/service/register', '{"Name": "web", "Port": 80}'),
    change: () => call('PUT', '/v1/agent/service/deregister/web'),
  },
}

const timeOneChange = async ({ path, prepare, change }: Subject): Promise<number[]> => {
  await prepare()
  while ((await call('GET', path)).answer.trim() === '[]') await sleep(50)
  await sleep(SETTLE_MS)
  const before = await call('GET', path)
  const watch = async (): Promise<number> => {
    let current = before
    while (current.answer === before.answer)
      current = await call('GET', `${path}?index=${current.index}`)
    return performance.now()
  }
  const watching = Array.from({ length: Number(watchers) }, watch)
  await sleep(SETTLE_MS)
  const start = performance.now()
  const [ends] = await Promise.all([Promise.all(watching), change()])
  return ends.map((end) => end - start)
}

const main = async (): Promise<void> => {
  const samples: number[] = []
  for (let count = 0; count < Number(changes); count++)
    samples.push(...(await timeOneChange(SUBJECTS[subject]!)))
  console.log(JSON.stringify(samples))
  agent.destroy()
}

void main()
