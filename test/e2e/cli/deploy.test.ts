// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { BASE, IMAGE, SOCKET } from '../../support/images.ts'
import { terminalOnHost } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { labNode, startNode } from '../../support/lab/nodes.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { openSsh, type SshAccess } from '../../support/lab/ssh.ts'

const PROJECT = `
serfnode: {role: web}
children: {app: {image: own-app, command: sleep 1d, init: true}}
`

/** Long enough to transfer two images and start a node. */
const DEPLOY_MS = 900_000

describe('an image that deploys itself', { skip: noLab() }, () => {
  let lab: Lab
  let [h1, h2]: LabHost[] = []
  let access: SshAccess

  before(async () => {
    lab = await openLab({ hosts: 2, images: [IMAGE, BASE] })
    ;[h1, h2] = lab.hosts
    access = await openSsh(lab, [{ name: 'ops', password: 'a pass word' }])
    const build = `docker tag ${BASE} own-app; docker build -q -t my_web - </srv/context.tar`
    const pack =
      'cd /srv; printf "FROM %s\nCOPY serfnode.yml /\n" "$0" >Dockerfile; tar cf context.tar Dockerfile serfnode.yml'
    const prepare = async () => {
      await h1!.write('/srv/serfnode.yml', PROJECT)
      await h1!.exec(['sh', '-ec', pack, IMAGE])
      await h1!.exec(['sh', '-ec', build])
    }
    await Promise.all([
      prepare(),
      startNode(h1!, { role: 'first', env: { SERFNODE_REACH: 'hosts' } }),
      h2!.docker('rmi', IMAGE, BASE),
    ])
  })
  after(() => lab?.close())

  const mountKnownHosts = () => ['-v', `${access.knownHosts}:/root/.ssh/known_hosts:ro`]
  const mountKey = () => ['-v', `${access.key}:/key:ro`]
  const commandLine = (flags: readonly string[], args: readonly string[]): string[] => [
    'docker',
    'run',
    '--rm',
    ...SOCKET,
    ...flags,
    'my_web',
    '--ip',
    h2!.address,
    ...args,
  ]
  const run = (args: string[], flags = [...mountKnownHosts(), ...mountKey()]) =>
    h1!.tryExec(commandLine(flags, args), { timeoutMs: DEPLOY_MS })
  const deploy = (...args: string[]) => run(['--key', '/key', '--deploy', ...args])
  const remoteNodeId = () => h2!.docker('inspect', '--format', '{{.Id}}', 'my_web')

  test('brings the images of its children to a new host and joins the local cluster', async () => {
    const { code, stdout, stderr } = await deploy()
    assert.equal(code, 0, stderr)
    assert.equal(stdout, `${h2!.address}:7946\n`)
    assert.match(stderr, /^sent my_web, own-app: \d+ MB/m)
    const first = labNode(h1!, 'first')
    await eventually(async () => assert.equal(await first.resolved('web'), h2!.address))
    assert.match(await h2!.docker('ps'), /app_app_my_web/)
  })

  test('stores the token in a file that only root can read', async () => {
    const inspected = await h2!.docker('inspect', 'my_web')
    assert.doesNotMatch(inspected, /SN1-/)
    const mode = await h2!.docker(
      'exec',
      'my_web',
      'stat',
      '-c',
      '%a %u',
      '/run/secrets/serfnode_token',
    )
    assert.equal(mode, '400 0')
  })

  test('changes nothing on a second run', async () => {
    const before = await remoteNodeId()
    const { code, stdout, stderr } = await deploy()
    assert.deepEqual([code, stdout, stderr], [0, `${h2!.address}:7946\n`, ''])
    assert.equal(await remoteNodeId(), before)
  })

  test('leaves the host unchanged when it fails', async () => {
    const before = await remoteNodeId()
    const images = await h2!.docker('images', '--quiet', '--no-trunc')
    const broken = await deploy('--env', 'SERFNODE_TOKEN_FILE=/nowhere')
    assert.deepEqual([broken.code, broken.stdout], [2, ''], broken.stderr)
    assert.match(broken.stderr, /^undoing the changes/m)
    assert.equal(await remoteNodeId(), before)

    // Send a new image to a full disk.
    const dockerfile = 'FROM own-app\nRUN head -c 3M /dev/urandom > /new'
    await h1!.exec(['docker', 'build', '-q', '-t', 'own-app', '-'], { input: dockerfile })
    await h2!.exec(['mount', '-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', '/var/lib/docker/tmp'])
    const full = await deploy()
    await h2!.exec(['umount', '/var/lib/docker/tmp'])
    assert.deepEqual([full.code, full.stdout], [1, ''], full.stderr)
    assert.match(full.stderr, /no space left on device.*\n.*disk is full/)
    assert.equal(await h2!.docker('images', '--quiet', '--no-trunc'), images)
    const node = labNode(h2!, 'my_web')
    assert.equal(await node.inside('/me'), `${h2!.address}:7946`)
  })

  test('fails with a hint when it is denied access', async () => {
    const cases: [Promise<{ code: number; stderr: string }>, RegExp][] = [
      [
        run(['--deploy'], mountKnownHosts()),
        /it refused the login.*\n.*is it the right user and key/,
      ],
      [
        run(['--deploy', '--key', '/key'], mountKey()),
        /host key is not known.*SHA256:.*\n(.*\n)?.*--accept-new/,
      ],
      [deploy('--user', 'ops'), /may not use Docker there.*\n.*usermod -aG docker ops/],
      [deploy('--peer', 'SN1-nonsense'), /join token/],
    ]
    for (const [pending, message] of cases) {
      const { code, stderr } = await pending
      assert.equal(code, 1, stderr)
      assert.match(stderr, message)
    }
  })

  test('installs Docker only if it is missing and the user may', async () => {
    const installed = await run(['--key', '/key', '--docker'])
    assert.deepEqual([installed.code, installed.stdout], [0, ''])
    assert.match(installed.stderr, /Docker is already installed/)
    const ops = await run(['--key', '/key', '--docker', '--user', 'ops'])
    assert.equal(ops.code, 1)
    assert.match(ops.stderr, /needs a password to become root\n.*NOPASSWD/)
  })

  test('accepts a typed password and removes the node with --stop', async () => {
    await h2!.exec(['sh', '-c', 'chown root:ops /run/docker.sock; chmod 660 /run/docker.sock'])
    const args = ['--stop', '--user', 'ops']
    using terminal = await terminalOnHost(h1!, commandLine(['-it', ...mountKnownHosts()], args))
    await eventually(() => assert.match(terminal.output(), /password: $/))
    terminal.type('a pass word\n')
    assert.equal(await terminal.ended, 0, terminal.output())
    assert.match(terminal.output(), /removed my_web from/)
    await untilEqual(() => h2!.docker('ps', '--all', '--quiet'), '')
  })
})
