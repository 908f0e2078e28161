import type { RequestListener } from 'node:http'
import type { Socket } from 'node:net'

/**
 * Closes a connection that sends a request before the previous one is answered. Node would start
 * any number of pipelined requests at once, and report a disconnect only to the first.
 */
export const rejectPipelining = (onRequest: RequestListener): RequestListener => {
  const busy = new WeakSet<Socket>()
  return (request, response) => {
    const { socket } = request
    if (busy.has(socket)) {
      socket.destroy()
      return
    }
    busy.add(socket)
    response.once('close', () => busy.delete(socket))
    onRequest(request, response)
  }
}
