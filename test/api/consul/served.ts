import type { ListenerConfig } from '../../../src/api/server/serve-http.ts'
import { createFakeNode, startServer } from '../server/fake-node.ts'
import { sendRequest, type TestRequest } from '../server/http-request.ts'

/** Consul's API of a fake node, which is `web-1` and sees `shopListing`. */
export const serveConsul = async (listener: Partial<ListenerConfig> = {}) => {
  const node = createFakeNode()
  const snapshot = node.catalog.snapshot
  const cache = new WeakMap<object, ReturnType<typeof snapshot>>()
  node.catalog.snapshot = () => {
    const real = snapshot()
    if (!cache.has(real)) cache.set(real, { ...real, self: 'web-1.000001' })
    return cache.get(real)!
  }
  const server = await startServer(node, [], { right: 'events', isConsul: true, ...listener })
  const send = (path: string, request?: TestRequest) => sendRequest(server, `/v1/${path}`, request)
  return {
    ...server,
    node,
    send,
    get: async (path: string, request?: TestRequest) =>
      JSON.parse((await send(path, request)).text),
    indexOf: async (path: string) => Number((await send(path)).headers['x-consul-index']),
  }
}
