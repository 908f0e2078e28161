// @test tier=proof needs=docker,ansible

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { after, before, describe, test } from 'node:test'
import {
  bytesSent,
  type ControlMachine,
  openControlMachine,
} from '../../support/ansible/control-machine.ts'
import { inventory, inventoryHosts, parseChangeCounts } from '../../support/ansible/inventory.ts'
import { docker, type ExecResult } from '../../support/docker.ts'
import { untilEqual, untilMatch } from '../../support/eventually.ts'
import { BASE } from '../../support/images.ts'
import { buildNodeImage } from '../../support/lab/images.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { labNode } from '../../support/lab/nodes.ts'
import { runLocally } from '../../support/lab/programs.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { openSsh } from '../../support/lab/ssh.ts'

const IMAGE = 'sntest-deployed'
const CHILD = 'sntest-deployed-child'
const YML = { children: { app: { image: CHILD, command: 'sleep 1d', volumes: ['data:/data'] } } }
const VARIABLES = {
  serfnode_secrets: JSON.stringify({ password: '/root/password' }),
  image_name: IMAGE,
  // Larger parts than the default: each part costs Ansible a second per host.
  serfnode_part_mb: '40',
}
const PASSWORD = 'a pass word of nobody'
/** Upper bound for the compressed size of the image and its child. */
const MAX_IMAGES_MB = 100

const buildChild = (version: number) =>
  runLocally('docker', ['build', '-q', '-t', CHILD, '-'], {
    input: `FROM ${BASE}\nLABEL version=${version}\n`,
  })

/** Where a host stores the files of its nodes. */
const STATE_FOLDER = '/srv/serfnode'

/** The commands are taken from the guide, in its order. */
const guide = readFileSync(new URL('../../../docs/nodes/ansible.md', import.meta.url), 'utf8')
const [UP = '', DOWN = ''] = [...guide.matchAll(/```sh\n(.*)\n```/g)].map(([, line]) => line)

describe('a cluster deployed with Ansible', { skip: noLab() }, () => {
  let lab: Lab
  let controlMachine: ControlMachine

  const addresses = () => lab.hosts.map(({ address }) => `${address}:7946\n`).join('')
  const nodes = () => lab.hosts.map((host) => labNode(host, 'serfnode'))
  const aliveCounts = async () => {
    const lists = await Promise.all(nodes().map((node) => node.members()))
    return lists.map((list) => list.filter(({ status }) => status === 'alive').length)
  }

  before(async () => {
    lab = await openLab({ hosts: 2, images: [] })
    controlMachine = await openControlMachine(lab, await openSsh(lab))
    await buildNodeImage(IMAGE, YML)
    await buildChild(1)
    await controlMachine.write('/root/password', PASSWORD)
    await controlMachine.write('deploy/hosts', inventory(inventoryHosts(lab), VARIABLES))
  })
  after(async () => {
    await controlMachine?.close()
    await lab?.close()
    await docker('rmi', IMAGE, CHILD)
  })

  const up = async (options = ''): Promise<ExecResult> => {
    const result = await controlMachine.run(`${UP} ${options}`)
    assert.equal(result.code, 0, result.stderr.slice(-3000))
    return result
  }

  test('starts with one command that prints its addresses and never logs the token', async () => {
    const { stdout, stderr } = await up('-vvv')
    assert.equal(stdout, addresses())
    await untilEqual(aliveCounts, [2, 2])
    assert.match(stderr, /part 2 of \d, \d+ of \d+ MB/)

    const token = (await nodes()[0]?.inside('serfnode', 'token')) ?? ''
    const secret = token.slice(21, 64)
    assert.match(secret, /^[\w-]{43}$/)
    assert.ok(!stderr.includes(secret) && !stderr.includes(PASSWORD))
    assert.equal(
      await lab.host('h2').exec(['stat', '-c', '%a', `${STATE_FOLDER}/serfnode/token`]),
      '600',
    )
  })

  test('gives secrets only to the children', async () => {
    const password = ['cat', '/run/secrets/password']
    const host = lab.host('h2')
    await untilEqual(() => host.docker('exec', 'app_app_serfnode', ...password), PASSWORD)
    assert.equal(await host.exec(['stat', '-c', '%a', `${STATE_FOLDER}/serfnode/secrets`]), '700')
  })

  test('receives its images once, and no temporary files remain', async () => {
    const sent = await bytesSent(controlMachine)
    assert.ok(sent < 2 * MAX_IMAGES_MB * 1e6, `${sent} bytes`)
    assert.equal((await controlMachine.run('ls /root/.cache')).stdout, '')
    for (const host of lab.hosts) {
      assert.equal(await host.exec(['find', STATE_FOLDER, '-name', 'part.*']), '')
    }
  })

  test('is unchanged by a second run, which sends almost nothing', async () => {
    const before = await bytesSent(controlMachine)
    const { stdout, stderr } = await up()
    assert.equal(stdout, addresses())
    assert.deepEqual(parseChangeCounts(stderr), { h1: 0, h2: 0 })
    const sent = (await bytesSent(controlMachine)) - before
    // Ansible's own modules, about a megabyte for each host.
    assert.ok(sent < 5e6, `${sent} bytes`)
  })

  test('keeps its containers after all its nodes were stopped', async () => {
    const ids = () => Promise.all(lab.hosts.map((host) => host.docker('ps', '-q', '--no-trunc')))
    for (const host of lab.hosts) {
      await untilMatch(() => host.docker('ps', '--format', '{{.Names}}'), /^app_app_serfnode$/m)
    }
    const before = await ids()
    await Promise.all(lab.hosts.map((host) => host.docker('stop', '-t', '30', 'serfnode')))
    assert.equal((await up()).stdout, addresses())
    await untilEqual(aliveCounts, [2, 2])
    await untilEqual(ids, before)
  })

  test('keeps its nodes when none of the new ones can start', async () => {
    // Port 22 is taken by sshd.
    const { code, stderr } = await controlMachine.run(`${UP} mapped_ports='["22:80"]'`)
    assert.notEqual(code, 0)
    assert.match(stderr, /address already in use/)
    await untilEqual(aliveCounts, [2, 2])
  })

  test('accepts a second node on a host, and replaces only the node whose settings changed', async () => {
    const hosts = inventoryHosts(lab)
    const { stdout } = await up('--limit h2 serfnode_name=web my_role=web')
    // The default gossip port is taken on that host.
    assert.match(stdout, /:7948$/m)
    await controlMachine.write(
      'deploy/hosts',
      inventory({ ...hosts, h2: { ...hosts['h2'], my_role: 'db' } }, VARIABLES),
    )
    const { h1, h2 = 0 } = parseChangeCounts((await up()).stderr)
    assert.equal(h1, 0)
    assert.ok(h2 > 0)
    await untilEqual(aliveCounts, [3, 3])
    await untilEqual(async () => nodes()[0]?.resolved('db'), lab.host('h2').address)
  })

  test('restores a removed node, and replaces a child whose image changed', async () => {
    const { code, stderr } = await controlMachine.run(`${DOWN} --limit h2`)
    assert.equal(code, 0, stderr.slice(-3000))
    const volumes = ['volume', 'ls', '-q', '--filter', 'name=data']
    assert.equal(await lab.host('h2').docker(...volumes), 'data')
    await buildChild(2)
    await up()
    await untilEqual(aliveCounts, [3, 3])
    const version = ['inspect', '-f', '{{.Config.Labels.version}}', 'app_app_serfnode']
    await untilEqual(() => lab.host('h1').docker(...version), '2')
  })

  test('is removed with one command, with its volumes on request', async () => {
    await controlMachine.run(`${DOWN} --limit h2 serfnode_name=web`)
    const { code, stderr } = await controlMachine.run(`${DOWN} serfnode_remove_volumes=true`)
    assert.equal(code, 0, stderr.slice(-3000))
    for (const host of lab.hosts) {
      await untilEqual(() => host.docker('ps', '-aq'), '')
      await untilEqual(() => host.docker('volume', 'ls', '-q'), '')
      assert.equal(await host.exec(['ls', STATE_FOLDER]), '')
    }
  })
})
