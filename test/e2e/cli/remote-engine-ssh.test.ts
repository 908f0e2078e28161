// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { commandOn, commandOnTerminal } from '../../support/lab/command.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { startNode } from '../../support/lab/nodes.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { openSsh, type SshAccess } from '../../support/lab/ssh.ts'

const HOME = '/srv/home/root'
/** The row of the remote node in `ps`. */
const REMOTE_NODE_ROW = /^far-\w+ +up +far /m
/** Private to each lab host, and removed with it. */
const TMPDIR = '/srv'

describe('commands on a remote engine over ssh', { skip: noLab() }, () => {
  let lab: Lab
  let access: SshAccess
  let remote: string

  before(async () => {
    lab = await openLab({ hosts: 2 })
    access = await openSsh(lab, [{ name: 'ops', password: 'a pass word' }])
    remote = `ssh://root@${lab.host('h2').address}`
    const ssh = `${HOME}/.ssh`
    const script = `mkdir -m 700 ${ssh}; cp ${access.key} ${ssh}/id_ed25519; cp ${access.knownHosts} ${ssh}`
    await Promise.all([
      lab.host('h1').exec(['sh', '-ec', script]),
      startNode(lab.host('h2'), { role: 'far' }).then((node) => node.inside('/me')),
    ])
    await untilMatch(() => lab.host('h2').serfnode('ps'), REMOTE_NODE_ROW)
  })
  after(() => lab?.close())

  const command = (argv: readonly string[], env: Record<string, string> = {}) =>
    commandOn(lab.host('h1'), argv, { HOME, TMPDIR, ...env })
  const succeed = async (
    argv: readonly string[],
    env: Record<string, string> = {},
  ): Promise<string> => {
    const { code, stdout, stderr } = await command(argv, env)
    assert.equal(code, 0, stderr)
    return stdout
  }
  const leftoverSessions = () =>
    lab
      .host('h1')
      .exec(['sh', '-c', 'pgrep -fa "[C]ontrolMaster"; ls -d /srv/serfnode-ssh-*; true'])

  test('work through --host, DOCKER_HOST or a context, and leave no ssh session behind', async () => {
    const create = ['docker', 'context', 'create', 'two', '--docker', `host=${remote}`]
    await lab.host('h1').exec(['env', `HOME=${HOME}`, ...create])
    const variants: [string[], Record<string, string>?][] = [
      [['--host', remote]],
      [[], { DOCKER_HOST: remote }],
      [['--context', 'two']],
      [[], { DOCKER_CONTEXT: 'two' }],
    ]
    for (const [flags, env] of variants) {
      assert.match(await succeed([...flags, 'ps'], env), REMOTE_NODE_ROW)
    }
    assert.match(await succeed(['--context', 'two', 'hosts']), /^two \* +ssh:\/\/root@/m)
    await untilEqual(leftoverSessions, '')
  })

  test('run inside a remote node, with their input and exit code', async () => {
    assert.match(await succeed(['--host', remote, 'status', 'far']), /^node +far-/)
    await succeed(['--host', remote, 'event', 'deploy', '{"v": 3}'])
    await untilMatch(() => succeed(['--host', remote, 'events', '--node', 'far']), /deploy.*"v": 3/)
    assert.equal((await command(['--host', remote, 'query', '_serf_ping'])).code, 2)
  })

  test('start a node with a local YAML file and the remote Docker socket', async () => {
    await lab.host('h1').write('/srv/my.yml', 'serfnode: {role: from-here}\n')
    const started = await succeed([
      '--host',
      remote,
      'run',
      'serfnode',
      '/srv/my.yml',
      '--name',
      'mine',
    ])
    assert.match(started, new RegExp(`^${lab.host('h2').address}:\\d+\n$`))
    await untilMatch(() => succeed(['--host', remote, 'members']), /from-here +up/)
    const localPath = await command(['--host', remote, 'run', 'serfnode', '-v', './data:/data'])
    assert.equal(localPath.code, 2)
    assert.match(localPath.stderr, /this path is on this machine/)
    assert.equal(await succeed(['--host', remote, 'rm', 'mine']), 'mine\n')
  })

  test('build local files remotely with BuildKit', async () => {
    await lab.host('h1').write('/srv/built/Dockerfile', 'FROM scratch\nCOPY --chmod=700 . /\n')
    const { code, stdout, stderr } = await command([
      '--host',
      remote,
      'build',
      '/srv/built',
      '-t',
      'built',
    ])
    assert.deepEqual([code, stdout], [0, 'built\n'], stderr)
    assert.match(stderr, /^Step 1\/1 : COPY --chmod=700/m)
    const layers = ['image', 'inspect', '-f', '{{len .RootFS.Layers}}', 'built']
    assert.equal(await lab.host('h2').docker(...layers), '1')
  })

  test('work from the image alone, with the keys of a non-root user', async () => {
    const h1 = lab.host('h1')
    const ssh = '/srv/home/ops/.ssh'
    const config = `Host two\n  HostName ${lab.host('h2').address}\n  User root\n`
    await h1.write(`${ssh}/config`, config)
    await h1.exec([
      'sh',
      '-ec',
      `cp ${HOME}/.ssh/id_ed25519 ${HOME}/.ssh/known_hosts ${ssh}; chown -R ops ${ssh}`,
    ])
    const script = 'eval "$(docker run --rm serfnode /alias)"; serfnode --host ssh://two ps'
    const line = ['env', 'HOME=/srv/home/ops', 'sh', '-ec', script]
    assert.match(await h1.exec(line), REMOTE_NODE_ROW)
  })

  test('stop following on Ctrl-C and leave no remote process', async () => {
    const argv = ['--host', remote, 'logs', '--follow', 'far']
    using terminal = await commandOnTerminal(lab.host('h1'), argv, { HOME, TMPDIR, NO_COLOR: '1' })
    await eventually(() => assert.match(terminal.output(), /^far-/m))
    terminal.type('\x03')
    await terminal.ended
    await eventually(async () => {
      assert.equal(await leftoverSessions(), '')
      assert.equal(await lab.host('h2').exec(['sh', '-c', 'pgrep -fa "[d]ial-stdio"; true']), '')
    })
  })

  test('give a hint when the host denies access or is unreachable', async () => {
    const { address } = lab.host('h2')
    const cases: [string, RegExp, RegExp][] = [
      [`ssh://ops@${address}`, /that user may not use Docker there/, /usermod -aG docker ops/],
      ['ssh://root@10.77.0.99', /it does not answer/, /does a firewall let ssh through/],
      ['ssh://no-such-host.invalid', /no host of that name/, /correct the name/],
    ]
    await Promise.all(
      cases.map(async ([host, problem, hint]) => {
        const { code, stdout, stderr } = await command(['--host', host, 'ps'])
        assert.deepEqual([code, stdout], [1, ''], stderr)
        assert.match(stderr, problem)
        assert.match(stderr, hint)
      }),
    )
  })

  test('show an unknown host key and do not trust it', async () => {
    const h1 = lab.host('h1')
    const known = `${HOME}/.ssh/known_hosts`
    await h1.exec(['mv', known, `${known}.away`])
    const { code, stderr } = await command(['--host', remote, 'ps'])
    await h1.exec(['mv', `${known}.away`, known])
    assert.equal(code, 1)
    const key = await lab.host('h2').exec(['ssh-keygen', '-lf', `${access.folder}/h2.key.pub`])
    const [, fingerprint = 'none'] = key.split(' ')
    assert.ok(stderr.includes(`ED25519 ${fingerprint}`), `${stderr}; wanted ${fingerprint}`)
  })
  test('ask for a password on the terminal only once', async () => {
    const h2 = lab.host('h2')
    await h2.exec(['sh', '-c', 'chown root:ops /run/docker.sock; chmod 660 /run/docker.sock'])
    // The ssh config disables keys for this host alias.
    const config = `Host by-password\n  HostName ${h2.address}\n  PubkeyAuthentication no\n`
    await lab.host('h1').write(`${HOME}/.ssh/config`, config)
    const argv = ['--host', 'ssh://ops@by-password', 'ps']
    using terminal = await commandOnTerminal(lab.host('h1'), argv, { HOME, TMPDIR, NO_COLOR: '1' })
    await eventually(() => assert.match(terminal.output(), /ops@.*password: $/))
    terminal.type('a pass word\n')
    assert.equal(await terminal.ended, 0, terminal.output())
    assert.match(terminal.output(), /^far-\w+ +up/m)
    assert.equal(terminal.output().match(/password/g)?.length, 1)
  })
})
