import type { Endpoint } from '../../../src/network/endpoints/endpoint.ts'

/** An endpoint that goes through the proxy. */
export const fakeEndpoint = (overrides: Partial<Endpoint> = {}): Endpoint => ({
  name: 'db',
  members: ['a'],
  ip: '127.77.0.5',
  isProxied: true,
  isAtServiceIp: false,
  virtualAddress: '127.77.0.5',
  backends: [{ id: 'a', ip: '10.0.0.1', isRemoteProxy: false }],
  ports: new Map(),
  ...overrides,
})
