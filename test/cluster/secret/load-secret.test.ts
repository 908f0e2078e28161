import assert from 'node:assert/strict'
import { test } from 'node:test'
import { describeSelfPeer } from '../../../src/cluster/secret/load-secret.ts'

test('a node whose only peer is itself gets a hint', () => {
  const own = { serf_ip: '10.0.0.5', serf_port: 7950, bind_port: 7946 }
  const message = (...hosts: string[]) =>
    describeSelfPeer({
      settings: {
        peers: hosts.map((host) => ({ type: 'address', host, port: 7946 })),
        cluster: 'c',
        insecure: false,
      },
      own,
      localAddresses: () => ['172.17.0.2'],
    })
  assert.match(message('localhost', '172.17.0.2', '10.0.0.5') ?? '', /is this node itself/)
  assert.equal(message('172.17.0.2', '172.17.0.3'), undefined)
})
