import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ProxySpec } from '../../../src/network/proxy/haproxy-backends.ts'
import { renderHaproxyConfig } from '../../../src/network/proxy/haproxy-config.ts'
import { fakeEndpoint } from './fake-endpoint.ts'

const textOf = (forwarding: Partial<ProxySpec>): string => {
  const { fixed, names } = renderHaproxyConfig(
    { port: 7841, endpoints: [], ...forwarding },
    '/c.sock',
  )
  return fixed + names
}

describe('the configuration of the forwarder', () => {
  test('tells names by the address that was asked for, and a moved port before the others', () => {
    const moved = [{ id: 'a', ip: '10.0.0.1', port: 32770, isRemoteProxy: false }]
    const text = textOf({ endpoints: [fakeEndpoint({ ports: new Map([[5432, moved]]) })] })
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

  test('reaches other forwarders with the certificate of the cluster alone', () => {
    const endpoints = [
      fakeEndpoint({ backends: [{ id: 'a', ip: '10.0.0.1', port: 7840, isRemoteProxy: true }] }),
    ]
    assert.doesNotMatch(textOf({ endpoints }), /10\.0\.0\.1/)
    const text = textOf({ endpoints, certificate: '/c.pem' })
    assert.match(text, /10\.0\.0\.1:7840 .*ssl crt \/c\.pem ca-file \/c\.pem verify required/)
  })

  test('leaves out a forwarder that does not answer, as long as there is another one', () => {
    const [a, b] = ['10.0.0.1', '10.0.0.2'].map((ip) => ({
      id: ip,
      ip,
      port: 7840,
      isRemoteProxy: true,
    }))
    assert.ok(a && b)
    const unreachable = new Set(['10.0.0.1:7840'])
    const textWith = (...backends: (typeof a)[]) =>
      textOf({ endpoints: [fakeEndpoint({ backends })], certificate: '/c.pem', unreachable })
    assert.doesNotMatch(textWith(a, b), /10\.0\.0\.1/)
    assert.match(textWith(a), /10\.0\.0\.1/)
  })

  test('serves the named ports of its node, and no other', () => {
    const served = { host: '::', port: 7840, address: '172.17.0.2', ports: [5432] }
    const text = textOf({ served, certificate: '/c.pem' })
    assert.match(text, /bind :::7840 v4v6 ssl .*verify required ssl-min-ver TLSv1\.3/)
    assert.equal(text.match(/use_backend/g)?.length, 1)
    assert.match(text, /server s 172\.17\.0\.2:5432/)
    assert.doesNotMatch(textOf({ served }), /7840/)
  })
})
