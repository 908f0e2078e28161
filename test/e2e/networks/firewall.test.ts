// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { BASE, IMAGE, SOCKET } from '../../support/images.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import {
  fetchShop,
  replicasOn,
  run,
  SHOP_FILE,
  serving,
  untilSettled,
} from '../../support/lab/shop.ts'
import { buildRelease, RELEASES, type Release } from '../../support/released.ts'
import { stopNodes, upgradeStopped } from '../upgrade/steps.ts'

const OLD_IMAGE = 'sntest-firewall-old'
const NEW_IMAGE = 'sntest-firewall-new'

/** Answers each question for an A record with 192.0.2.7, and any other with no record. */
const NAME_SERVER = `
use IO::Socket;
my $socket = IO::Socket::INET->new(LocalPort => 53, Proto => 'udp') or die $!;
while ($socket->recv(my $query, 512)) {
  my ($id, $name, $type) = unpack 'n x10 Z* n', $query;
  my $record = $type == 1 ? pack('n3 N n C4', 0xc00c, 1, 1, 0, 4, 192, 0, 2, 7) : '';
  $socket->send(pack('n6 Z* n2', $id, 0x8180, 1, $type == 1, 0, 0, $name, $type, 1) . $record);
}`

/** Asks from a low port, as a client behind NAT may. */
const ASK = `
use IO::Socket;
alarm 3;
my $socket = IO::Socket::INET->new(PeerAddr => $ARGV[0], LocalPort => $ARGV[1], Proto => 'udp') or die $!;
$socket->send(pack 'n6 Z* n2', 1, 0x100, 1, 0, 0, 0, "\\1a", 1, 1);
sysread($socket, my $answer, 512) or die $!`

const onH1 = { image: BASE, deploy: { placement: { constraints: ['node.hostname == h1'] } } }
const PROJECT = {
  services: {
    web: { ...serving('web'), ...onH1, ports: ['8080:80'] },
    udp: {
      ...onH1,
      entrypoint: ['perl', '-e', NAME_SERVER.replaceAll('$', '$$$$')],
      ports: ['5300:53/udp'],
    },
  },
}

/** Like the rules of ufw-docker: only a private address may begin to talk to a private address. */
const FIREWALL = `rule='iptables -w'; $rule -F DOCKER-USER
for private in 10.0.0.0/8 172.16.0.0/12 192.168.0.0/16; do
  $rule -A DOCKER-USER -d $private -p tcp --syn -j DROP
  $rule -A DOCKER-USER -d $private -p udp --dport 0:32767 -j DROP
  $rule -I DOCKER-USER -s $private -j RETURN
done`

const PUBLIC_ADDRESS = '203.0.113.1'
/** A network namespace with a public address, on a second interface of the host. */
const ADD_VISITOR = `ip netns add visitor
ip link add wan type veth peer name wan netns visitor
ip address add ${PUBLIC_ADDRESS}/24 dev wan; ip link set wan up
ip -n visitor address add 203.0.113.2/24 dev wan; ip -n visitor link set wan up`

const shell = (host: LabHost, script: string) => host.exec(['sh', '-ec', script])
const subnetOf = (host: LabHost) =>
  host.docker('network', 'inspect', '-f', '{{(index .IPAM.Config 0).Subnet}}', 'serfnode')

describe('two hosts of version 1.1.0 behind a firewall', { skip: noLab() }, () => {
  let release: Release
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  let token: string
  let replicas: string[]
  let sourcePort = 2_000

  /** TCP gets the time to repeat its SYN, which takes another way. */
  const visit = async (host: LabHost) => {
    const succeeds = (...argv: string[]) =>
      host.exec(['nsenter', '--net=/run/netns/visitor', ...argv]).then(
        () => true,
        () => false,
      )
    const [tcp, udp] = await Promise.all([
      succeeds('curl', '-f', '--noproxy', '*', '-m', '4', `${PUBLIC_ADDRESS}:8080`),
      succeeds('perl', '-e', ASK, `${PUBLIC_ADDRESS}:5300`, `${sourcePort++}`),
    ])
    return { tcp, udp }
  }

  const startNodeOnH2 = (image: string, flags = ['-v', 'serfnode-host:/var/lib/serfnode']) => {
    const settings = ['-e', 'SERFNODE_HOST=1', '-e', `PEER=${token}`]
    return h2.docker(
      'run',
      '-d',
      '--name',
      'serfnode-host',
      ...SOCKET,
      ...flags,
      ...settings,
      image,
    )
  }
  const removeNodeOfH2 = () => shell(h2, 'docker stop serfnode-host; docker rm -v serfnode-host')

  before(async () => {
    release = await buildRelease(RELEASES.networks, OLD_IMAGE)
    lab = await openLab({ hosts: 2, images: [IMAGE, OLD_IMAGE, BASE] })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    for (const host of lab.hosts) {
      await shell(host, `docker tag ${IMAGE} ${NEW_IMAGE}; docker tag ${OLD_IMAGE} serfnode`)
      await shell(host, ADD_VISITOR)
    }
    await h2.docker('run', '-d', '--network', 'host', BASE, 'perl', '-e', NAME_SERVER)
    await shell(
      h1,
      `echo nameserver ${h2.address} >/run/resolv.conf; mount --bind /run/resolv.conf /etc/resolv.conf`,
    )
    await h1.write(SHOP_FILE, JSON.stringify(PROJECT))
    const old = `env -u DOCKER_HOST HOME=/srv/home/root TMPDIR=/srv SERF_IP=${h1.address} node ${release.cli}`
    await shell(h1, `${old} up -f ${SHOP_FILE}`)
    token = await shell(h1, `${old} token`)
    await startNodeOnH2(OLD_IMAGE)
    await untilEqual(() => visit(h2), { tcp: true, udp: true })
    replicas = await replicasOn(lab.hosts)
    await shell(h1, FIREWALL)
    await untilEqual(() => visit(h1), { tcp: true, udp: false })
  })
  after(async () => {
    await lab?.close()
    await release?.remove()
  })

  test('the upgrade closes the ports of the host with the replicas, which keep running', async () => {
    await stopNodes(lab.hosts)
    await upgradeStopped(h1, NEW_IMAGE)
    await untilMatch(() => fetchShop(h1), /^web /)
    assert.deepEqual(await visit(h1), { tcp: false, udp: false })
    assert.deepEqual(await replicasOn(lab.hosts), replicas)
  })

  test('its replicas reach a name server on the LAN', async () => {
    const lookUp = () => h1.docker('exec', 'shop-web-1', 'getent', 'hosts', 'nas.example.com')
    await untilMatch(lookUp, /^192\.0\.2\.7 /)
  })

  test("a host with a user's container on the old network keeps serving, and warns", async () => {
    await h2.docker('run', '-d', '--name', 'mine', '--network', 'serfnode', BASE, 'sleep', '1d')
    // As the manual says, since a forwarded visitor has no private address.
    await shell(h1, 'iptables -w -I DOCKER-USER -s 192.88.99.0/24 -j RETURN')
    await removeNodeOfH2()
    await startNodeOnH2(NEW_IMAGE)
    await untilMatch(() => run(h1, 'ps', '--services'), /do not protect.* container mine off/s)
    await untilEqual(() => visit(h2), { tcp: true, udp: true })
  })

  test('that advice closes the ports of a host without a replica, and spares its routes', async () => {
    const taken = await subnetOf(h1)
    await shell(h2, `${FIREWALL}; ip route add ${taken} via 203.0.113.2`)
    await shell(h2, 'docker network disconnect serfnode mine; docker restart serfnode-host')
    await eventually(async () => {
      const listing = await run(h1, 'ps', '--services')
      // A host shows no warnings while its node restarts, and serves on the old network meanwhile.
      assert.match(listing, /^h2 +up /m)
      assert.doesNotMatch(listing, /do not protect/)
    })
    await untilMatch(() => fetchShop(h2), /^web /)
    assert.deepEqual(await visit(h2), { tcp: false, udp: false })
    assert.notEqual(await subnetOf(h2), taken)
  })

  test("a rule for the container's port opens it on both hosts", async () => {
    for (const host of lab.hosts) {
      for (const port of ['tcp --dport 80', 'udp --dport 53'])
        await shell(host, `iptables -w -I DOCKER-USER -p ${port} -j ACCEPT`)
      await untilEqual(() => visit(host), { tcp: true, udp: true })
    }
  })

  test('a node without a volume is still the same host', async () => {
    const { self } = await untilSettled(h2, 2)
    await removeNodeOfH2()
    await startNodeOnH2(NEW_IMAGE, [])
    assert.equal((await untilSettled(h2, 2)).self, self)
  })
})
