// Runs on a host: asks the published port and the HTTPS route each to write a new row twice a second,
// without waiting for earlier answers, and prints each outcome. It ends with its standard input.
import { randomUUID } from 'node:crypto'
import http from 'node:http'
import https from 'node:https'

const TIMEOUT_MS = 30_000
const [site] = process.argv.slice(2)

// `keys replace-secret` replaces the root during a run, so the chain is not verified.
const ROUTE = { port: 443, servername: site, headers: { host: site }, rejectUnauthorized: false }

const write = (isHttps) => {
  const [row, at] = [randomUUID(), Date.now()]
  let error = 'no answer'
  const { request } = isHttps ? https : http
  const options = {
    ...(isHttps ? ROUTE : { port: 8080 }),
    host: '127.0.0.1',
    path: `/${row}`,
    method: 'POST',
    agent: false,
    signal: AbortSignal.timeout(TIMEOUT_MS),
  }
  request(options, (response) => {
    error = response.statusCode === 200 ? undefined : `status ${response.statusCode}`
    response.setEncoding('utf8').on('data', (text) => {
      error += `: ${text}`
    })
  })
    .on('error', ({ code }) => {
      error &&= code
    })
    .on('close', () => console.log(JSON.stringify({ row, at, end: Date.now(), isHttps, error })))
    .end()
}

for (const isHttps of [false, true]) setInterval(write, 500, isHttps)
process.stdin.on('end', () => process.exit()).resume()
