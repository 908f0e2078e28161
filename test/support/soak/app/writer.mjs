// Runs on a host: asks the published port to write a new row twice a second, without waiting for earlier
// answers, and prints each outcome. It ends with its standard input.
import { randomUUID } from 'node:crypto'
import { request } from 'node:http'

const TIMEOUT_MS = 30_000

const write = () => {
  const [row, at] = [randomUUID(), Date.now()]
  let error = 'no answer'
  const options = { method: 'POST', agent: false, signal: AbortSignal.timeout(TIMEOUT_MS) }
  request(`http://127.0.0.1:8080/${row}`, options, (response) => {
    error = response.statusCode === 200 ? undefined : `status ${response.statusCode}`
    response.setEncoding('utf8').on('data', (text) => {
      error += `: ${text}`
    })
  })
    .on('error', ({ code }) => {
      error &&= code
    })
    .on('close', () => console.log(JSON.stringify({ row, at, end: Date.now(), error })))
    .end()
}

setInterval(write, 500)
process.stdin.on('end', () => process.exit()).resume()
