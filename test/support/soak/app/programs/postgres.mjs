// As much of PostgreSQL's protocol as one statement without a password needs.
import { connect } from 'node:net'

const PROTOCOL_3 = '\0\x03\0\0'
const TIMEOUT_MS = 20_000

const message = (type, body) => {
  const length = Buffer.alloc(4)
  length.writeInt32BE(4 + Buffer.byteLength(body))
  return Buffer.concat([Buffer.from(type), length, Buffer.from(body)])
}

async function* readMessages(socket) {
  let bytes = Buffer.alloc(0)
  for await (const chunk of socket) {
    bytes = Buffer.concat([bytes, chunk])
    while (bytes.length >= 5 && bytes.length > bytes.readInt32BE(1)) {
      const end = 1 + bytes.readInt32BE(1)
      yield { type: bytes.toString('latin1', 0, 1), text: bytes.toString('utf8', 5, end) }
      bytes = bytes.subarray(end)
    }
  }
}

/** Resolves once the service `db` has committed the statement. */
export const execute = async (sql) => {
  const socket = connect({ host: 'db', port: 5432, signal: AbortSignal.timeout(TIMEOUT_MS) })
  socket.write(message('', `${PROTOCOL_3}user\0postgres\0\0`))
  let isSent = false
  for await (const { type, text } of readMessages(socket)) {
    if (type === 'E') throw new Error(text.replaceAll('\0', ' '))
    // ReadyForQuery comes after the login, and again after the commit.
    if (type !== 'Z') continue
    socket.write(isSent ? message('X', '') : message('Q', `${sql}\0`))
    if (isSent) return
    isSent = true
  }
  throw new Error('the database closed the connection')
}
