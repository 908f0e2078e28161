// socket.io with its default settings. `node socket-app.cjs` serves, and with URLs as arguments it is their client.
import { createServer } from 'node:http'
import { Server } from 'socket.io'
import { io } from 'socket.io-client'

const serve = () => {
  process.on('SIGTERM', () => process.exit(0))
  const { VERSION, HOSTNAME } = process.env
  const server = createServer((_, response) => response.end(HOSTNAME)).listen(3000)
  // The bundle lacks the client's files, which the server would otherwise read.
  new Server(server, { serveClient: false }).on('connection', (socket) =>
    socket.on('who', (reply) => reply(`${VERSION} ${HOSTNAME}`)),
  )
}

/** Prints a line for each failed attempt, upgrade and answer. It asks twice a second, until it is killed. */
const visit = (url, client) => {
  const print = (event, text) => console.log(JSON.stringify({ client, event, text }))
  const socket = io(url, { forceNew: true })
  socket.on('connect_error', ({ message }) => print('error', message))
  socket.on('disconnect', (reason) => print('error', reason))
  socket.io.on('open', () => socket.io.engine.on('upgrade', ({ name }) => print('upgrade', name)))
  setInterval(() => socket.connected && socket.emit('who', (text) => print('answer', text)), 500)
}

const urls = process.argv.slice(2)
if (urls.length > 0) urls.forEach(visit)
else serve()
