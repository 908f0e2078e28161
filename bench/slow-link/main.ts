// Usage: slow-link PORT TARGET_PORT ROUND_TRIP_MS
// Forwards TCP on loopback with the delay of a distant host. Not every kernel has netem.
import { connect, createServer, type Socket } from 'node:net'

const [port = 0, target = 0, roundTripMs = 0] = process.argv.slice(2).map(Number)
const OPTIONS = { allowHalfOpen: true, noDelay: true }

const forward = (from: Socket, to: Socket): void => {
  from.on('data', (bytes) => setTimeout(() => to.write(bytes), roundTripMs / 2))
  from.on('end', () => setTimeout(() => to.end(), roundTripMs / 2))
  from.on('error', () => to.destroy())
}

createServer(OPTIONS, (client) => {
  client.on('error', () => client.destroy())
  // The handshake of TCP.
  setTimeout(() => {
    const server = connect({ ...OPTIONS, host: '127.0.0.1', port: target })
    forward(client, server)
    forward(server, client)
  }, roundTripMs)
}).listen(port, '127.0.0.1')
