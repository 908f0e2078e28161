import type { Advertisement } from '../../../src/network/advertise/advertisement.ts'

/** A node that is reachable only on its own engine. */
export const ADVERTISED: Advertisement = {
  reach: 'engine',
  serf_ip: '10.0.0.1',
  serf_port: 7946,
  bind_port: 7946,
  rpc_port: 7373,
  peer_port: 7947,
  peer_bind: 7947,
  ports_at: 'own',
}
