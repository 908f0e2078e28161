// Inserts the row that the path names, and answers 200 only after the commit.
import { createServer } from 'node:http'
import { record } from './journal.mjs'
import { execute } from './postgres.mjs'

if (process.env.BROKEN) throw new Error('this release is broken')
record('web')

const server = createServer(async ({ url }, response) => {
  try {
    await execute(`INSERT INTO rows (id) VALUES ('${url.replace(/[^\w-]/g, '')}')`)
    response.end()
  } catch (error) {
    response.writeHead(503).end(error.message)
  }
}).listen(80)

process.on('SIGTERM', () => server.close(() => process.exit()))
