import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isConfigOfMember, renderSerfConfig } from '../../../src/cluster/membership/serf-config.ts'

const render = (serf_ip: string) => {
  const ports = { serf_port: 7950, bind_port: 7946, rpc_port: 7373 }
  const rest = { id: 'web.1', rpcAuth: '', tags: {}, reconnect_ms: 1, log_level: 'WARN' }
  return renderSerfConfig({ serf_ip, ...ports, ...rest })
}

const renderAddresses = (serf_ip: string) => {
  const { bind, advertise } = JSON.parse(render(serf_ip))
  return { bind, advertise }
}

test('Serf binds to IPv6 only if it advertises an IPv6 address', () => {
  assert.deepEqual(renderAddresses('10.0.0.5'), {
    bind: '0.0.0.0:7946',
    advertise: '10.0.0.5:7950',
  })
  assert.deepEqual(renderAddresses('fd00::5'), { bind: '[::]:7946', advertise: '[fd00::5]:7950' })
})

test('a configuration is kept only by the member that it was written for', () => {
  const config = render('10.0.0.5')
  assert.equal(isConfigOfMember(config, 'web.1'), true)
  assert.equal(isConfigOfMember(config, 'web.2'), false)
  assert.equal(isConfigOfMember(config, undefined), false)
  assert.equal(isConfigOfMember(config.slice(0, 30), 'web.1'), false)
})
