// node customer.mjs NAME ROOT_FILE INTERVAL_MS
//
// Begins an order at each interval, without waiting for earlier ones, and prints each outcome as a line of
// JSON. As a browser does, it tries the next address of the name if one does not connect. It repeats no request.
import { readFileSync } from 'node:fs'
import { request } from 'node:https'

const [host, rootFile, intervalMs] = process.argv.slice(2)
const ca = readFileSync(rootFile)
const DEADLINE_MS = 10_000
const LIFETIME_MS = 30 * 60_000

let count = 0
const order = () => {
  const [item, at] = [`order-${count++}`, Date.now()]
  let outcome = 'no answer'
  const options = { host, ca, method: 'POST', path: '/api/orders', agent: false }
  const attempts = { autoSelectFamily: true, autoSelectFamilyAttemptTimeout: 1_000 }
  request({ ...options, ...attempts, signal: AbortSignal.timeout(DEADLINE_MS) }, (response) => {
    outcome = response.statusCode
    response.resume()
  })
    .on('error', ({ code }) => {
      if (outcome === 'no answer') outcome = code
    })
    .on('close', () => console.log(JSON.stringify({ item, at, end: Date.now(), outcome })))
    .end(`item=${item}`)
}

setInterval(order, Number(intervalMs))
setTimeout(() => process.exit(), LIFETIME_MS)
