/** What came of many requests to one address. */
export type RequestTally = {
  /** How often each text was the answer. */
  answers: Record<string, number>
  /** How often each error came instead, by its code. */
  errors: Record<string, number>
  /** Of the slowest that was answered. */
  slowestMs: number
}

const SCRIPT = `
const { Agent, get } = require('node:http')
const [url, wanted, atOnce] = process.argv.slice(1)
const found = { answers: {}, errors: {}, slowestMs: 0 }
const count = (into, key) => { into[key] = (into[key] ?? 0) + 1 }
const ask = () => new Promise((done) => {
  const began = performance.now()
  const fail = (error) => { count(found.errors, error.code ?? error.message); done() }
  get(url, { agent: false, timeout: 20000 }, async (answer) => {
    let text = ''
    for await (const part of answer) text += part
    count(found.answers, text)
    found.slowestMs = Math.max(found.slowestMs, Math.round(performance.now() - began))
    done()
  }).on('error', fail).on('timeout', function () { this.destroy(new Error('timeout')) })
})
let left = Number(wanted)
const work = async () => { while (left-- > 0) await ask() }
Promise.all(Array.from({ length: Number(atOnce) }, work)).then(() => console.log(JSON.stringify(found)))
`

/** Asks `url` so many times from a container, each time by a new connection. */
export const manyRequests = async (
  inside: (...command: string[]) => Promise<string>,
  url: string,
  { count, atOnce = 4 }: { count: number; atOnce?: number },
): Promise<RequestTally> =>
  JSON.parse(await inside('node', '-e', SCRIPT, url, `${count}`, `${atOnce}`)) as RequestTally
