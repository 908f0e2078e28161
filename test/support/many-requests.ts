export type RequestTally = {
  /** How often each body was returned. */
  answers: Record<string, number>
  /** How often each error code occurred. */
  errors: Record<string, number>
  /** The duration of the slowest successful request. */
  slowestMs: number
}

const SCRIPT = `
const { Agent, get } = require('node:http')
const [url, total, atOnce] = process.argv.slice(1)
const tally = { answers: {}, errors: {}, slowestMs: 0 }
const count = (into, key) => { into[key] = (into[key] ?? 0) + 1 }
const request = () => new Promise((done) => {
  const began = performance.now()
  const fail = (error) => { count(tally.errors, error.code ?? error.message); done() }
  get(url, { agent: false, timeout: 20000 }, async (response) => {
    let text = ''
    for await (const part of response) text += part
    count(tally.answers, text)
    tally.slowestMs = Math.max(tally.slowestMs, Math.round(performance.now() - began))
    done()
  }).on('error', fail).on('timeout', function () { this.destroy(new Error('timeout')) })
})
let left = Number(total)
const work = async () => { while (left-- > 0) await request() }
Promise.all(Array.from({ length: Number(atOnce) }, work)).then(() => console.log(JSON.stringify(tally)))
`

/** Requests `url` `count` times from a container, each time over a new connection. */
export const manyRequests = async (
  inside: (...command: string[]) => Promise<string>,
  url: string,
  { count, atOnce = 4 }: { count: number; atOnce?: number },
): Promise<RequestTally> =>
  JSON.parse(await inside('node', '-e', SCRIPT, url, `${count}`, `${atOnce}`)) as RequestTally
