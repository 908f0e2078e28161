import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  planContainerNetworks,
  withNetworks,
} from '../../../src/runtime/networks/container-networks.ts'
import type { ServiceAssignment } from '../../../src/runtime/replicas/assignments.ts'
import type { NetworkAttachment } from '../../../src/spec/service/networking.ts'
import { assignment, attachment, definition, NAME } from './fixtures.ts'

const LAN = attachment({
  network: definition({ name: 'lan', scope: 'host', driver: 'macvlan' }),
  aliases: ['printer'],
  ipv4_address: '192.168.1.9',
})

const settingsOf = (web: ServiceAssignment, others: Record<string, ServiceAssignment> = {}) => {
  const container = { project: 'shop', service: 'web', spec: web.spec, name: 'shop-web-1' }
  const networks = planContainerNetworks(
    { ...container, usesAliases: true },
    { [NAME]: { ipv4: '10.1.0.10' } },
    { shop: { services: { web, ...others } } },
  )
  return withNetworks({ Image: 'app', HostConfig: { Dns: ['9.9.9.9'] } }, networks)
}
const aliasesOf = (...args: Parameters<typeof settingsOf>) =>
  settingsOf(...args).body.NetworkingConfig?.EndpointsConfig[NAME]?.Aliases

describe('the network settings of a container', () => {
  test('have the primary network first, and the router before the DNS servers of the file', () => {
    const { body, networks } = settingsOf(assignment({ attachments: [LAN, attachment()] }))
    assert.deepEqual(body.HostConfig, { NetworkMode: 'lan', Dns: ['10.1.0.254', '9.9.9.9'] })
    assert.deepEqual(body.NetworkingConfig?.EndpointsConfig, {
      lan: {
        IPAMConfig: { IPv4Address: '192.168.1.9' },
        Aliases: ['shop-web-1', 'web', 'printer'],
      },
    })
    assert.deepEqual(
      networks.map(({ name, address }) => [name, address]),
      [[NAME, '10.1.0.10']],
    )
  })

  test('name the router in IPv6 form too, only if all networks are internal', () => {
    const closed = attachment({ network: definition({ internal: true }) })
    const serversOf = (...attachments: NetworkAttachment[]) =>
      settingsOf(assignment({ attachments })).body.HostConfig?.Dns
    assert.deepEqual(serversOf(closed), ['10.1.0.254', '9.9.9.9', '::ffff:a01:fe'])
    assert.deepEqual(serversOf(closed, LAN), ['10.1.0.254', '9.9.9.9'])
  })

  test('have no ndots, with which Docker would not ask the router for a bare name', () => {
    const optionsOf = (DnsOptions: string[], hostDnsOptions: string[], dns = '10.1.0.254') =>
      withNetworks(
        { Image: 'app', HostConfig: { DnsOptions } },
        { connections: [], addresses: {}, dns: dns || undefined, hostDnsOptions },
      ).body.HostConfig?.DnsOptions
    assert.deepEqual(optionsOf(['ndots:0', 'rotate'], ['edns0']), ['rotate'])
    assert.deepEqual(optionsOf([], ['ndots:5', 'edns0']), ['edns0'])
    assert.deepEqual(optionsOf([], ['ndots:5']), ['attempts:2'])
    assert.deepEqual(optionsOf([], ['edns0']), [])
    assert.deepEqual(optionsOf(['ndots:2'], [], ''), ['ndots:2'])
  })

  test('leave DNS and links to Docker without a cluster network', () => {
    const links = [{ service: 'db', alias: 'database' }]
    const { body } = settingsOf(assignment({ attachments: [LAN], links }), { db: assignment() })
    assert.deepEqual(body.HostConfig?.Dns, ['9.9.9.9'])
    assert.deepEqual(body.NetworkingConfig?.EndpointsConfig['lan']?.Links, ['shop-db-1:database'])
  })

  test('carry the options of an attachment', () => {
    const options = { mac_address: '02:00:00:00:00:01', link_local_ips: ['169.254.8.8'] }
    const attachments = [attachment({ ...options, gw_priority: 5, interface_name: 'front0' })]
    assert.deepEqual(
      settingsOf(assignment({ attachments })).body.NetworkingConfig?.EndpointsConfig[NAME],
      {
        IPAMConfig: { IPv4Address: '10.1.0.10', LinkLocalIPs: ['169.254.8.8'] },
        Aliases: [],
        MacAddress: '02:00:00:00:00:01',
        DriverOpts: { 'com.docker.network.endpoint.ifname': 'front0' },
        GwPriority: 5,
      },
    )
  })

  test('go into the create request if they have a MAC address', () => {
    const attachments = [attachment(), { ...LAN, mac_address: '02:00:00:00:00:02' }]
    const { body, networks } = settingsOf(assignment({ attachments }))
    assert.equal(body.HostConfig?.NetworkMode, NAME)
    assert.equal(body.NetworkingConfig?.EndpointsConfig['lan']?.MacAddress, '02:00:00:00:00:02')
    assert.deepEqual(networks, [])
  })

  test('have Docker aliases only for names that stand for this container alone', () => {
    const attachments = [attachment({ aliases: ['www', 'pool'] })]
    const other = assignment({ attachments: [attachment({ aliases: ['Pool'] })] })
    const direct = assignment({ attachments, addressing: 'direct' })
    assert.deepEqual(aliasesOf(direct, { other }), ['shop-web-1', 'web', 'www'])
    assert.deepEqual(aliasesOf(assignment({ attachments, addressing: 'virtual' })), [])
    assert.deepEqual(aliasesOf(assignment({ attachments, addressing: 'dnsrr' })), [])
  })
})
