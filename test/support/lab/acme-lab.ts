// Three hosts that order from Pebble. A fourth is the outside: the authority, DNS and the visitor.
import assert from 'node:assert/strict'
import { eventually } from '../eventually.ts'
import { ROOT_FILE } from '../ingress.ts'
import type { Pebble } from '../pebble.ts'
import type { LabHost } from './host.ts'
import type { Lab } from './lab.ts'
import { useNameServers } from './name-servers.ts'
import { joinHosts, run, untilSettled } from './shop.ts'

export type ThreeHosts = [LabHost, LabHost, LabHost]

/** Returns the hosts in the order of their turns. There is no route yet. */
export const formAcmeCluster = async (lab: Lab, pebble: Pebble): Promise<ThreeHosts> => {
  const [h1, h2, h3, outside] = lab.hosts as [...ThreeHosts, LabHost]
  for (const host of [h1, h2, h3]) await useNameServers(host, outside.address)
  await outside.write(ROOT_FILE, pebble.root)
  await h1.write('/srv/acme-ca.pem', pebble.ca)
  await run(h1, 'host', 'set', `acme_directory=${pebble.directory}`, 'acme_ca=/srv/acme-ca.pem')
  await joinHosts(h1, [h2, h3])
  const { hosts } = await untilSettled(h1, 3)
  return hosts
    .toSorted((a, b) => (a.id < b.id ? -1 : 1))
    .map(({ name }) => lab.host(name)) as ThreeHosts
}

const READ_SERIAL = `openssl s_client -verify_quiet -verify_return_error -CAfile ${ROOT_FILE} \
  -verify_hostname "$1" -servername "$1" -connect "$2:443" </dev/null | openssl x509 -noout -serial`

/** Waits until the hosts serve one and the same verified certificate that is not `old`, and returns its serial. */
export const untilCertificate = (
  lab: Lab,
  name: string,
  hosts: readonly LabHost[],
  old?: string,
): Promise<string> =>
  eventually(
    async () => {
      const read = ({ address }: LabHost) =>
        lab.host('h4').exec(['sh', '-c', READ_SERIAL, 'sh', name, address], { timeoutMs: 30_000 })
      const [serial = '', ...others] = new Set(await Promise.all(hosts.map(read)))
      assert.deepEqual(others, [], 'the hosts serve different certificates')
      assert.notEqual(serial, old)
      return serial
    },
    { every: 1_000 },
  )

export const readNodeLog = (host: LabHost): Promise<string> =>
  host.exec(['sh', '-c', 'docker logs serfnode-host 2>&1'])
