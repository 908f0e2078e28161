// @test tier=proof needs=docker,ansible

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { type ControlMachine, openControlMachine } from '../../support/ansible/control-machine.ts'
import { inventory, inventoryHosts, parseMissingHosts } from '../../support/ansible/inventory.ts'
import { untilMatch } from '../../support/eventually.ts'
import { IMAGE, SOCKET } from '../../support/images.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { openSsh } from '../../support/lab/ssh.ts'

describe('deploy.sh', { skip: noLab() }, () => {
  let lab: Lab
  let controlMachine: ControlMachine

  before(async () => {
    lab = await openLab({ hosts: 2 })
    controlMachine = await openControlMachine(
      lab,
      await openSsh(lab, [{ name: 'ops', password: 'a pass word' }]),
    )
    await controlMachine.run('ssh-keygen -q -t ed25519 -N "" -f /root/other')
  })
  after(async () => {
    await controlMachine?.close()
    await lab?.close()
  })

  test('names each host that it cannot deploy to, with a hint, and deploys to the rest', async () => {
    const [h1, h2] = lab.hosts.map(({ address }) => ({ ansible_host: address }))
    const noKnownHosts = '-o UserKnownHostsFile=/dev/null'
    const hosts = {
      'nowhere.example.com': {},
      h1: { ...h1 },
      off: { ansible_host: '10.77.0.99' },
      locked: { ...h2, ansible_ssh_private_key_file: '/root/other' },
      strange: { ...h2, ansible_ssh_extra_args: `'${noKnownHosts}'` },
      humble: { ...h2, ansible_user: 'ops' },
    }
    await controlMachine.write('deploy/hosts', inventory(hosts))
    const { code, stdout, stderr } = await controlMachine.run('deploy/deploy.sh')
    assert.notEqual(code, 0)
    assert.equal(stdout, `${lab.host('h1').address}:7946\n`)
    const missing = parseMissingHosts(stderr)
    assert.deepEqual(Object.keys(missing).sort(), [
      'humble',
      'locked',
      'nowhere.example.com',
      'off',
      'strange',
    ])
    assert.match(missing['nowhere.example.com'] ?? '', /Could not resolve.*; correct its name/)
    assert.match(missing['off'] ?? '', /No route to host; see whether it is switched on/)
    assert.match(missing['locked'] ?? '', /Permission denied.*; give the right user and key/)
    assert.match(
      missing['strange'] ?? '',
      /Host key verification failed.*; see that it is the right/,
    )
    assert.match(missing['humble'] ?? '', /sudo: command not found; log in as root/)
  })

  test('refuses a host of another cluster, and adds it after the suggested step', async () => {
    await controlMachine.write('deploy/hosts', inventory(inventoryHosts(lab)))
    const other = lab.host('h2')
    const runArgs = ['--name', 'mine', ...SOCKET, '-e', 'SERFNODE_REACH=hosts', IMAGE]
    await other.docker('run', '-d', ...runArgs)
    await other.docker('exec', 'mine', '/me')
    const { code, stdout, stderr } = await controlMachine.run('deploy/deploy.sh')
    assert.notEqual(code, 0)
    assert.equal(stdout.trim().split('\n').length, 1)
    const { h2 = '' } = parseMissingHosts(stderr)
    assert.match(h2, /node mine is of another cluster than h1; to have the host join, remove that/)
    assert.notEqual(await other.docker('ps', '-q', '--filter', 'name=mine'), '')

    const step = /deploy\.sh stop --limit h2 serfnode_name=/.exec(h2)?.[0] ?? ''
    assert.equal((await controlMachine.run(`deploy/${step}mine`)).code, 0)
    assert.equal((await controlMachine.run('deploy/deploy.sh')).code, 0)
  })

  test('joins the cluster of a token file, but refuses a host of another cluster', async () => {
    const [first, second] = [lab.host('h1'), lab.host('h2')]
    await controlMachine.write(
      '/root/token',
      await first.docker('exec', 'serfnode', 'serfnode', 'token'),
    )
    const withToken = (options: string) =>
      controlMachine.run(`deploy/deploy.sh serfnode_token_file=/root/token ${options}`)
    const joined = await withToken('--limit h2 serfnode_name=late')
    assert.equal(joined.code, 0, joined.stderr.slice(-3000))
    const members = () => second.docker('exec', 'late', 'serf', 'members')
    await untilMatch(members, new RegExp(first.address))

    await second.docker('rm', '-f', 'serfnode', 'late')
    const runArgs = ['--name', 'mine', ...SOCKET, '-e', 'SERFNODE_REACH=hosts', IMAGE]
    await second.docker('run', '-d', ...runArgs)
    await second.docker('exec', 'mine', '/me')
    const refused = await withToken('--limit h2')
    assert.notEqual(refused.code, 0)
    // All hosts of this run failed, so there is no final report.
    const output = refused.stderr.replace(/\s+/g, ' ')
    assert.match(output, /h2: node mine is of another cluster than /)
  })
})
