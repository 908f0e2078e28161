import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ProxySpec } from '../../../src/network/proxy/haproxy-backends.ts'
import { renderHaproxyConfig } from '../../../src/network/proxy/haproxy-config.ts'
import { planRuntimeCommands } from '../../../src/network/proxy/haproxy-runtime-api.ts'
import { fakeEndpoint } from './fake-endpoint.ts'

const render = (spec: Partial<ProxySpec>): string => {
  const { fixed, names } = renderHaproxyConfig({ port: 7841, endpoints: [], ...spec }, '/c.sock')
  return fixed + names
}

describe('the HAProxy configuration', () => {
  test('selects a backend by destination address, with remapped ports first', () => {
    const remapped = [{ id: 'a', ip: '10.0.0.1', port: 32770, isRemoteProxy: false }]
    const text = render({ endpoints: [fakeEndpoint({ ports: new Map([[5432, remapped]]) })] })
    const rules = text.split('\n').filter((line) => /use_backend|server s[0-9a-f]/.test(line))
    assert.deepEqual(
      rules.map((line) => line.replace(/ s[0-9a-f]{12} /, ' ID ')),
      [
        '  use_backend 127.77.0.5_5432 if { dst 127.77.0.5 } { dst_port 5432 }',
        '  use_backend 127.77.0.5 if { dst 127.77.0.5 }',
        '  server ID 10.0.0.1:32770',
        '  server ID 10.0.0.1',
      ],
    )
  })

  test('connects to other proxies only with the certificate of the cluster', () => {
    const endpoints = [
      fakeEndpoint({ backends: [{ id: 'a', ip: '10.0.0.1', port: 7840, isRemoteProxy: true }] }),
    ]
    assert.doesNotMatch(render({ endpoints }), /10\.0\.0\.1/)
    const text = render({ endpoints, certificate: '/c.pem' })
    assert.match(text, /10\.0\.0\.1:7840 .*ssl crt \/c\.pem ca-file \/c\.pem verify required/)
  })

  test('has no cache of TLS sessions, which TLS 1.3 does not use', () => {
    assert.match(render({}), /^ {2}tune\.ssl\.cachesize 0$/m)
  })

  test('omits an unreachable proxy as long as there is another one', () => {
    const [a, b] = ['10.0.0.1', '10.0.0.2'].map((ip) => ({
      id: ip,
      ip,
      port: 7840,
      isRemoteProxy: true,
    }))
    assert.ok(a && b)
    const unreachable = new Set(['10.0.0.1:7840'])
    const renderWith = (...backends: (typeof a)[]) =>
      render({ endpoints: [fakeEndpoint({ backends })], certificate: '/c.pem', unreachable })
    assert.doesNotMatch(renderWith(a, b), /10\.0\.0\.1/)
    assert.match(renderWith(a), /10\.0\.0\.1/)
  })

  test('serves the listed ports of its node, and no other', () => {
    const served = { host: '::', port: 7840, address: '172.17.0.2', ports: [5432] }
    const text = render({ served, certificate: '/c.pem' })
    assert.match(text, /bind :::7840 v4v6 ssl .*verify required ssl-min-ver TLSv1\.3/)
    assert.equal(text.match(/use_backend/g)?.length, 1)
    assert.match(text, /server s 172\.17\.0\.2:5432/)
    assert.doesNotMatch(render({ served }), /7840/)
  })

  test("passes the tunnel's TCP fallback to the agent, also after a runtime update", () => {
    const served = { host: '::', port: 7840, address: '', ports: [], tunnelSocket: '/t.sock' }
    const text = render({ served, certificate: '/c.pem', serviceAddress: '172.18.255.254' })
    const [, backend = ''] = /use_backend (\S+) if { ssl_fc_sni tunnel\./.exec(text) ?? []
    assert.match(text, new RegExp(`^backend ${backend}\n  server s unix@/t.sock$`, 'm'))
    const servers = new Map([['s', { isEnabled: true, address: '-:0' }]])
    assert.deepEqual(planRuntimeCommands([], new Map([[backend, servers]])), [])
  })
})
