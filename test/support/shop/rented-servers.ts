// The setting of the tutorial: three servers at 203.0.113.11 to .13, with a private network and a firewall,
// and a laptop that reaches only their public addresses. The laptop's host is also the rest of the
// Internet: DNS, the certificate authority and the receiver of alerts. Declare `needs=pebble`.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { ROOT } from '../docs.ts'
import { eventually, PATIENCE_MS, untilEqual } from '../eventually.ts'
import { IMAGE } from '../images.ts'
import type { LabHost } from '../lab/host.ts'
import { openLab } from '../lab/lab.ts'
import { openLaptop } from '../lab/laptop.ts'
import { useNameServers } from '../lab/name-servers.ts'
import { startReceiver } from '../lab/receiver.ts'
import { addPublicInterface, denyIncoming, publicAddress } from '../lab/server-networks.ts'
import { openSsh, startSshd } from '../lab/ssh.ts'
import { startPebble } from '../pebble.ts'
import { buildStandIns, STAND_INS } from './images.ts'

export const DOMAIN = 'shop.example.com'
/** The root of the authority's certificates, on the laptop. */
export const TRUSTED_ROOT = '/srv/root.pem'

/** The shop of an earlier release copies its pictures every minute. */
const FAILOVER_PATIENCE_MS = PATIENCE_MS + 90_000

const SERVERS = ['h1', 'h2', 'h3']

/** `images` are on every server beside `serfnode` and the stand-ins. */
export const openRentedServers = async ({ newestEngine = false, images = [] as string[] } = {}) => {
  await buildStandIns()
  const lab = await openLab({
    hosts: 4,
    images: [IMAGE, ...images, ...Object.keys(STAND_INS)],
    newestEngine: newestEngine ? SERVERS : [],
  })
  const servers = SERVERS.map(lab.host)
  const outside = lab.host('h4')
  const connect = async (server: LabHost): Promise<void> => {
    await addPublicInterface(lab, server)
    await denyIncoming(server)
    await useNameServers(server, publicAddress(outside))
  }
  try {
    const ssh = await openSsh(lab)
    const laptop = await openLaptop(outside, ssh)
    await addPublicInterface(lab, outside)
    await outside.exec(['ip', 'address', 'flush', 'dev', 'eth0'])
    await useNameServers(outside, publicAddress(outside))
    for (const server of servers) {
      await connect(server)
      for (const [image, names] of Object.entries(STAND_INS))
        for (const name of names) await server.docker('tag', image, name)
      await laptop.shell(`sed -i s/^${server.address}/${publicAddress(server)}/ ~/.ssh/known_hosts`)
    }
    await outside.exec(['cp', '-rT', join(ROOT, 'examples/shop'), '/srv/shop'])
    const receiver = await startReceiver(outside, publicAddress(outside))
    const pebble = await startPebble({ host: outside, address: publicAddress(outside) })
    await pebble.point(DOMAIN, ...servers.map(publicAddress))
    await outside.write(TRUSTED_ROOT, pebble.root)
    await outside.write('/srv/acme-ca.pem', pebble.ca)
    await outside.write('/srv/home/root/.curlrc', `cacert = ${TRUSTED_ROOT}\n`)
    const usePebble = `serfnode host set acme_directory=${pebble.directory} acme_ca=/srv/acme-ca.pem`

    const findPrimary = async () =>
      /^shop\/db\.\d .* (h\d) .*primary/m.exec(await laptop.shell('serfnode ps'))?.[1]

    return {
      lab,
      servers,
      laptop,
      /** Runs commands on the laptop. After `host add --new`, it sets Pebble as the cluster's ACME server. */
      follow: (commands: string): Promise<string> =>
        laptop.shell(commands.replace(/^serfnode host add --new .*/m, `$&\n${usePebble}`)),
      /** What a reader changes in `.env`. */
      editSettings: (): Promise<string> =>
        laptop.shell(`sed -i 's,^NTFY_URL=,&${receiver.url}/ntfy,' .env`),
      findPrimary,
      /** Hands the role of the primary to the member on that server. */
      makePrimary: async (name: string): Promise<void> => {
        const listing = await laptop.shell('serfnode ps')
        const [, number] = new RegExp(`^shop/db\\.(\\d) .* ${name} `, 'm').exec(listing)!
        if ((await findPrimary()) === name) return
        await laptop.shell(
          `serfnode exec -T db patronictl switchover --force --candidate shop-db-${number} db`,
        )
        await untilEqual(findPrimary, name)
      },
      /** Waits until all servers are up, and the shop would survive the loss of any one. */
      untilProtected: (): Promise<void> =>
        eventually(
          async () => {
            assert.equal((await laptop.shell('serfnode host ls')).match(/^h\d +up /gm)?.length, 3)
            assert.match(await laptop.shell('serfnode what-if'), /no running service would stop/)
          },
          { every: 2_000, within: FAILOVER_PATIENCE_MS },
        ),
      alerts: async (): Promise<string> =>
        (await receiver.requests('/ntfy')).map(({ body }) => body).join('\n'),
      boot: async (server: LabHost): Promise<void> => {
        await lab.boot(server.name)
        await connect(server)
        await startSshd(server, ssh)
      },
      close: async (): Promise<void> => {
        await pebble.close()
        await lab.close()
      },
    }
  } catch (error) {
    await lab.close()
    throw error
  }
}

export type RentedServers = Awaited<ReturnType<typeof openRentedServers>>
