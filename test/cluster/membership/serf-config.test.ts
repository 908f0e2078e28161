import assert from 'node:assert/strict'
import { test } from 'node:test'
import { renderSerfConfig } from '../../../src/cluster/membership/serf-config.ts'

const renderAddresses = (serf_ip: string) => {
  const ports = { serf_port: 7950, bind_port: 7946, rpc_port: 7373 }
  const rest = { id: 'web.1', rpcAuth: '', tags: {}, reconnect_ms: 1, log_level: 'WARN' }
  const { bind, advertise } = JSON.parse(renderSerfConfig({ serf_ip, ...ports, ...rest }))
  return { bind, advertise }
}

test('Serf binds to IPv6 only if it advertises an IPv6 address', () => {
  assert.deepEqual(renderAddresses('10.0.0.5'), {
    bind: '0.0.0.0:7946',
    advertise: '10.0.0.5:7950',
  })
  assert.deepEqual(renderAddresses('fd00::5'), { bind: '[::]:7946', advertise: '[fd00::5]:7950' })
})
