// Two dnsmasq servers on the default bridge, each with its own zone `shop.test`.
import type { TestContext } from 'node:test'
import { docker } from './docker.ts'
import { untilMatch } from './eventually.ts'
import { IMAGE } from './images.ts'
import type { Pebble } from './pebble.ts'

const toWireName = (name: string): string =>
  Buffer.from(
    [...name.split('.'), ''].map((label) => String.fromCharCode(label.length) + label).join(''),
  ).toString('hex')

/** Resolves to their addresses. Only the outer zone has the TXT records that are set at Pebble. */
export const startSplitDns = async (t: TestContext, { resolver }: Pebble) => {
  const start = async (server: string, zones: string[], flag: string): Promise<string> => {
    const name = toWireName(server)
    const id = await docker(
      ...['run', '-d', '--rm', '--tmpfs=/serfnode', '--entrypoint=timeout', IMAGE, '600'],
      ...['dnsmasq', '--no-daemon', '--no-resolv', '--conf-file=/dev/null', '--local=/test/'],
      ...zones.map((zone) => `--dns-rr=${zone},6,${name}${name}${'00000001'.repeat(5)}`),
      ...zones.map((zone) => `--dns-rr=${zone},2,${name}`),
      `--interface-name=${server},eth0`,
      flag,
    )
    t.after(() => docker('rm', '-f', id))
    await untilMatch(() => docker('top', id), /\d dnsmasq/)
    return docker('inspect', '-f', '{{.NetworkSettings.Networks.bridge.IPAddress}}', id)
  }
  // Pebble's server refuses a query for SOA, so the challenge's name is a zone here.
  const outer = await start(
    'ns.outer.test',
    ['shop.test', '_acme-challenge.shop.test'],
    `--server=/_acme-challenge.shop.test/${resolver.replace(':', '#')}`,
  )
  return {
    outer,
    inner: await start('ns.inner.test', ['shop.test'], `--server=/outer.test/${outer}`),
  }
}
