import { spawn } from 'node:child_process'
import { Agent, get } from 'node:http'
import { connect } from '../../src/api/client/index.ts'

/** The result of one load run. Times are in ms. */
export type LoadResult = { perSecond: number; p50: number; p99: number; bad: number }

const PATH = '/v1/members'
const CONCURRENCY = 8

const agent = new Agent({ keepAlive: true, maxSockets: 64 })

const sendRequest = (): Promise<boolean> =>
  new Promise((resolve) => {
    const request = get({ host: '127.0.0.1', port: 7380, path: PATH, agent }, (response) => {
      response.on('data', () => {})
      response.on('end', () => resolve(response.statusCode === 200))
    })
    request.on('error', () => resolve(false))
  })

const sleepUntil = async (due: number): Promise<void> => {
  // A timer may fire slightly early.
  for (let left = due - performance.now(); left > 0; left = due - performance.now()) {
    await new Promise((resolve) => setTimeout(resolve, left))
  }
}

/** Sends `rate` requests a second, each timed from when it was due. 0 means unthrottled. */
const load = async (rate: number, seconds: number): Promise<LoadResult> => {
  const times: number[] = []
  let bad = 0
  const start = performance.now()
  const timed = async (due: number): Promise<void> => {
    if (!(await sendRequest())) bad++
    times.push(performance.now() - due)
  }
  if (rate === 0) {
    const until = start + seconds * 1000
    const worker = async (): Promise<void> => {
      while (performance.now() < until) await timed(performance.now())
    }
    await Promise.all(Array.from({ length: CONCURRENCY }, worker))
  } else {
    const pending: Promise<void>[] = []
    while (pending.length < rate * seconds) {
      const due = start + (pending.length * 1000) / rate
      await sleepUntil(due)
      pending.push(timed(due))
    }
    await Promise.all(pending)
  }
  const perSecond = times.length / ((performance.now() - start) / 1000)
  times.sort((a, b) => a - b)
  const percentile = (fraction: number): number =>
    times[Math.floor((times.length - 1) * fraction)] ?? 0
  return { perSecond, p50: percentile(0.5), p99: percentile(0.99), bad }
}

/** Starts watchers: half long-poll the member list, and half follow the stream. */
const watch = async (count: number): Promise<void> => {
  const node = connect()
  const read = async (items: AsyncIterable<unknown>): Promise<void> => {
    for await (const _ of items) {
      // Only drain the stream.
    }
  }
  const pending = Array.from({ length: count }, (_, index) =>
    read(index % 2 ? node.stream() : node.watch('members')),
  )
  await Promise.all(pending)
}

const main = async (): Promise<void> => {
  const [command, ...numbers] = process.argv.slice(2)
  const [first = 0, seconds = 0, watchers = 0] = numbers.map(Number)
  if (command === 'watch') return watch(first)
  // The watchers run in a separate process, so that they do not delay the timed requests.
  const watching = spawn(process.execPath, [process.argv[1] ?? '', 'watch', `${watchers}`], {
    stdio: 'inherit',
  })
  await new Promise((resolve) => setTimeout(resolve, 1_000))
  const result = await load(first, seconds)
  watching.kill()
  console.log(JSON.stringify(result))
  process.exit()
}

void main()
