// node customer.mjs NAME ROOT_FILE INTERVAL_MS order|picture
//
// Begins a request at each interval, without waiting for earlier ones, and prints each outcome as a line of
// JSON. As a browser does, it tries the next address of the name if one does not connect. It repeats no request.
import { readFileSync } from 'node:fs'
import { request } from 'node:https'

const [host, rootFile, intervalMs, kind] = process.argv.slice(2)
const ca = readFileSync(rootFile)
const DEADLINE_MS = 10_000
const LIFETIME_MS = 45 * 60_000

let count = 0
const send = () => {
  const [item, at] = [`${kind}-${count++}`, Date.now()]
  let [outcome, answer] = ['no answer', '']
  const options = { host, ca, method: 'POST', path: `/api/${kind}s`, agent: false }
  const attempts = { autoSelectFamily: true, autoSelectFamilyAttemptTimeout: 1_000 }
  request({ ...options, ...attempts, signal: AbortSignal.timeout(DEADLINE_MS) }, (response) => {
    outcome = response.statusCode
    response.on('data', (text) => {
      answer += text
    })
  })
    .on('error', ({ code }) => {
      if (outcome === 'no answer') outcome = code
    })
    .on('close', () => console.log(JSON.stringify({ item, at, end: Date.now(), outcome, answer })))
    .end(`item=${item}`)
}

setInterval(send, Number(intervalMs))
setTimeout(() => process.exit(), LIFETIME_MS)
