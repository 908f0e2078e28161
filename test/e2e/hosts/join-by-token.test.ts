// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE, SOCKET } from '../../support/images.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { type LabNode, labNode, startNode } from '../../support/lab/nodes.ts'
import { noLab } from '../../support/lab/requirements.ts'

const HELLO = "require('http').createServer((_, to) => to.end('hello from NAME')).listen(80)"

/** A node file whose child listens on port 80, published as `port`. */
const project = (name: string, port: string): string =>
  JSON.stringify({
    children: {
      hello: {
        image: IMAGE,
        entrypoint: ['node', '-e', HELLO.replace('NAME', name)],
        ports: [port],
        stop_signal: 'SIGKILL',
      },
    },
  })

/** The names of all containers of a host, including stopped ones. */
const containers = async (host: LabHost): Promise<string[]> =>
  (await host.docker('ps', '-a', '--format', '{{.Names}}')).split('\n').filter(Boolean).sort()

/** The names of the live members at an address, as a node sees them. */
const aliveAt = async (node: LabNode, address: string): Promise<string[]> =>
  (await node.members())
    .filter((member) => member.address === address && member.status === 'alive')
    .map(({ name }) => name)

const untilAlive = (node: LabNode, address: string, count = 1) =>
  eventually(async () => assert.equal((await aliveAt(node, address)).length, count, address), {
    every: 200,
  })

const untilLogged = (node: LabNode, pattern: RegExp) =>
  eventually(async () => assert.match(await node.log(), pattern), {
    every: 300,
  })

/** Requests the service of a role by name, at the port given in the JSON file of 2015. */
const requestService = (node: LabNode, role: string): Promise<string> => {
  const script = `
    const { ${role}: [one] } = require('/serfnode/serfnodes_by_role.json')
    fetch('http://${role}:' + one.ports['80/tcp'][0], { signal: AbortSignal.timeout(20000) })
      .then((answer) => answer.text()).then(console.log)`
  return node.inside('node', '-e', script)
}

const untilServiceAnswers = (node: LabNode, role: string) =>
  eventually(async () => assert.equal(await requestService(node, role), `hello from ${role}`), {
    every: 300,
  })

/** Waits until the service answers through the proxy, at the port that it listens on. */
const untilProxied = (node: LabNode, role: string) => {
  const script = `fetch('http://${role}').then((answer) => answer.text()).then(console.log)`
  return untilEqual(() => node.inside('node', '-e', script), `hello from ${role}`)
}

describe('hosts that have only Docker and a token', { skip: noLab() }, () => {
  let lab: Lab
  let one: LabNode
  let foo: LabNode
  let token = ''

  before(async () => {
    lab = await openLab({ hosts: 2 })
    const [first, second] = [lab.host('h1'), lab.host('h2')]
    await first.write('/srv/one.yml', project('one', '8080:80'))
    await second.write('/srv/foo.yml', project('foo', '80'))
    const args = ['-v', '/srv/one.yml:/serfnode.yml:ro']
    one = await startNode(first, { role: 'one', env: { SERFNODE_REACH: 'hosts' }, args })
    await one.inside('/me')
    token = await one.inside('serfnode', 'token')
    // The command of the 2015 talk. What a custom image would contain is mounted here.
    const image = ['--name', 'foo', '-v', '/srv/foo.yml:/serfnode.yml:ro']
    const variables = ['-e', `PEER=${token}`, '-e', 'ROLE=foo']
    await second.docker('run', '-d', ...SOCKET, ...variables, ...image, IMAGE)
    foo = labNode(second, 'foo')
    await foo.inside('/me')
  })
  after(() => lab?.close())

  test('see each other at the addresses of the hosts', async () => {
    await untilAlive(one, lab.host('h2').address)
    await untilAlive(foo, lab.host('h1').address)
  })

  test('can run the CLI from the image, even in the root folder', async () => {
    const script = `cd /; eval "$(docker run --rm ${IMAGE} /alias)"; SERFNODE_IMAGE=${IMAGE}; serfnode members`
    await untilMatch(() => lab.host('h1').exec(['sh', '-ec', script]), /foo-/)
  })

  test("reach each other's services by name, without -p in docker run", async () => {
    await untilServiceAnswers(one, 'foo')
    await untilServiceAnswers(foo, 'one')
    await untilProxied(foo, 'one')
  })

  test('log on both sides that they are reachable', async () => {
    await untilLogged(foo, /10\.77\.0\.12:7946 is reachable from one-/)
    await untilLogged(one, /10\.77\.0\.12:7946 of foo-\w+ is reachable from here/)
  })

  test('find a replaced node again, although it is the only one on its host', async () => {
    const run = `serfnode run ${IMAGE} --name one --replace --role one`
    const settings = '-e SERFNODE_REACH=hosts -v /srv/one.yml:/serfnode.yml:ro'
    const command = `eval "$(docker run --rm ${IMAGE} /alias)"; SERFNODE_IMAGE=${IMAGE}; ${run} ${settings}`
    await lab.host('h1').exec(['sh', '-ec', command])
    await untilServiceAnswers(foo, 'one')
    await untilServiceAnswers(one, 'foo')
    assert.equal(await one.inside('/me'), `${lab.host('h1').address}:7946`)
  })

  test('give a second node on a host its own ports', async () => {
    const two = await startNode(lab.host('h1'), { role: 'two' })
    assert.equal(await two.inside('/me'), `${lab.host('h1').address}:7948`)
    await untilAlive(foo, lab.host('h1').address, 2)
    await lab.host('h1').docker('rm', '-f', 'two')
  })

  test('recreate a removed relay, and the relay of a restarted node', async () => {
    const host = lab.host('h2')
    await host.docker('rm', '-f', 'foo_relay')
    await untilServiceAnswers(one, 'foo')
    await host.docker('restart', 'foo')
    await foo.inside('/me')
    await untilServiceAnswers(one, 'foo')
    await untilEqual(() => containers(host), ['foo', 'foo_relay', 'hello_app_foo'])
  })

  test('follow a host to its new address', async () => {
    const address = await lab.readdress('h2')
    await untilAlive(one, address)
    await untilServiceAnswers(one, 'foo')
    await untilLogged(foo, /the address of this node has changed/)
  })

  test('report that UDP is blocked while TCP is not', async () => {
    const rule = ['PREROUTING', '-i', 'eth0', '-p', 'udp', '-j', 'DROP']
    const host = lab.host('h2')
    await host.exec(['iptables', '-w', '-t', 'mangle', '-I', ...rule])
    // The machine that runs this test may be overloaded.
    await untilLogged(one, /UDP is (late or )?blocked between this node and foo-/)
    await host.exec(['iptables', '-w', '-t', 'mangle', '-D', ...rule])
  })

  test('report an unreachable node, with a hint', async () => {
    const env = { PEER: token, SERFNODE_REACH: 'engine' }
    const unreachable = await startNode(lab.host('h2'), { role: 'deaf', env })
    await untilLogged(
      unreachable,
      /172\.17\.\d+\.\d+:7946 is not reachable from one-.*SERFNODE_REACH=hosts/,
    )
    await lab.host('h2').docker('rm', '-f', 'deaf')
  })

  test('become reachable later if the relay could not start at first', async () => {
    const host = lab.host('h2')
    await host.docker('create', '--name', 'late_relay', IMAGE)
    const late = await startNode(host, { role: 'late', env: { PEER: token } })
    await untilLogged(late, /other hosts cannot reach this node: .*has the name late_relay/)
    await host.docker('rm', 'late_relay')
    await untilAlive(one, host.address, 2)
    await eventually(async () => {
      const status = await late.inside('serfnode', 'status')
      assert.doesNotMatch(status, /other hosts cannot reach this node/)
    })
    await host.docker('rm', '-f', 'late')
  })

  test('remove the relay of a killed or removed node', async () => {
    const host = lab.host('h2')
    await host.docker('kill', 'foo')
    await untilEqual(() => containers(host), ['foo', 'hello_app_foo'])
    await host.docker('start', 'foo')
    await foo.inside('/me')
    await untilServiceAnswers(one, 'foo')
    // Wait for the short-lived container that sets up the proxy: after a kill only `serfnode gc` removes it.
    await untilProxied(foo, 'one')
    await host.docker('rm', '-f', 'foo')
    await untilEqual(() => containers(host), ['hello_app_foo'])
  })
})

describe('nodes on other networks than the default bridge', { skip: noLab() }, () => {
  let lab: Lab
  before(async () => {
    lab = await openLab({ hosts: 2 })
  })
  after(() => lab?.close())

  test('on the host network pick free ports, and need no relay', async () => {
    const [first, second] = [lab.host('h1'), lab.host('h2')]
    const args = ['--network', 'host']
    const start = (role: string) => startNode(first, { role, args })
    const [one, two] = await Promise.all([start('one'), start('two')])
    const addresses = await Promise.all([one.inside('/me'), two.inside('/me')])
    for (const address of addresses)
      assert.match(address, new RegExp(`^${first.address}:79[45]\\d$`))
    assert.notEqual(addresses[0], addresses[1])
    const token = await one.inside('serfnode', 'token')
    const three = await startNode(second, { role: 'three', args, env: { PEER: token } })
    await untilAlive(three, first.address, 2)
    await untilAlive(one, second.address)
    await untilEqual(() => containers(first), ['one', 'two'])
  })

  test('on macvlan are reached at their own address', async () => {
    const token = await labNode(lab.host('h1'), 'one').inside('serfnode', 'token')
    const host = lab.host('h2')
    const options = ['-d', 'macvlan', '-o', 'parent=eth0', '--subnet', '10.77.0.0/24']
    await host.docker('network', 'create', ...options, 'lan')
    const args = ['--network', 'lan', '--ip', '10.77.0.200']
    const node = await startNode(host, { role: 'own', args, env: { PEER: token } })
    assert.equal(await node.inside('/me'), '10.77.0.200:7946')
    await untilAlive(labNode(lab.host('h1'), 'one'), '10.77.0.200')
  })

  test('that get a new address rejoin with it, without restarting their children', async () => {
    const host = lab.host('h1')
    await host.docker('network', 'create', '--subnet', '10.88.0.0/24', 'net')
    const env = { SERFNODE_CLUSTER: 'moving' }
    await host.write('/srv/child.yml', project('mover', '80'))
    const yml = ['-v', '/srv/child.yml:/serfnode.yml:ro']
    const args = ['--network', 'net', '--ip', '10.88.0.10']
    const stays = await startNode(host, { role: 'stays', env, args: ['--network', 'net'] })
    const mover = await startNode(host, { role: 'mover', env, args: [...args, ...yml] })
    await untilAlive(stays, '10.88.0.10')
    await untilServiceAnswers(stays, 'mover')
    const startedAt = () => host.docker('inspect', '-f', '{{.State.StartedAt}}', 'hello_app_mover')
    const before = await startedAt()
    await host.docker('network', 'disconnect', 'net', 'mover')
    await host.docker('network', 'connect', '--ip', '10.88.0.20', 'net', 'mover')
    await untilAlive(stays, '10.88.0.20')
    await untilServiceAnswers(stays, 'mover')
    await untilEqual(() => stays.resolved('mover'), '10.88.0.20')
    assert.equal(await startedAt(), before)
    await untilEqual(() => mover.inside('/me'), '10.88.0.20:7946')
  })
})
