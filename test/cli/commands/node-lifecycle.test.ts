// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { connectDocker } from '../../../src/drivers/docker/client.ts'
import { containerState } from '../../support/cluster.ts'
import { docker, inspect, tryDocker } from '../../support/docker.ts'
import { eventually } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { createEngineFixture, webYml } from '../engine-fixture.ts'
import { type CliResult, serfnode } from '../harness.ts'

const setup = createEngineFixture('cli-node')
const { cluster, folder, built, ours, ok, project, container: name } = setup

before(async () => {
  await setup.removeImages()
  const files = { 'serfnode.yml': webYml, 'conf/app.env': '' }
  await ok('build', await project('web', files), '-t', built, '--from', IMAGE)
})
after(setup.end)

describe('a node started by serfnode run', () => {
  let result: CliResult
  const nodeFlag = ['--node', name('a')]

  before(async () => {
    const argv = ['run', built, '--name', name('a'), ...ours, '-e', 'MY_PASSWORD=hunter2']
    result = await serfnode(argv)
    assert.equal(result.code, 0, result.stderr)
  })

  test('is printed as ip:port, with a docker run line that hides secrets', () => {
    assert.match(result.stdout, /^\d+\.\d+\.\d+\.\d+:\d+\n$/)
    assert.match(
      result.stderr,
      /^docker run -d --name sntest-cli-node-a .*docker\.sock.*-p \d+:\d+\/udp .*$/m,
    )
    assert.match(result.stderr, /MY_PASSWORD=\*{8}/)
    assert.doesNotMatch(result.stderr, /hunter2/)
  })

  test('publishes its gossip port under the same number', async () => {
    const port = result.stdout.trim().split(':')[1]
    const { HostConfig } = await inspect(name('a'))
    assert.deepEqual(HostConfig.PortBindings[`${port}/tcp`], [{ HostIp: '', HostPort: port }])
    assert.deepEqual(HostConfig.PortBindings[`${port}/udp`], [{ HostIp: '', HostPort: port }])
  })

  test('is joined by a second node on the next free port', async () => {
    const argv = [
      'run',
      IMAGE,
      '--name',
      name('b'),
      ...ours,
      '--role',
      'api',
      '--peer',
      name('a'),
      '--json',
    ]
    const { address, container } = JSON.parse(await ok(...argv))
    assert.equal(container, name('b'))
    assert.notEqual(address.split(':')[1], result.stdout.trim().split(':')[1])
    const listed = await eventually(async () => {
      const entries = JSON.parse(await ok('members', ...nodeFlag, '--json', '--status', 'alive'))
      assert.deepEqual(
        entries.map(({ role }: { role: string }) => role),
        ['api', 'web'],
      )
      return entries
    })
    assert.equal(`${listed[0].serf_ip}:${listed[0].serf_port}`, address)
  })

  test('lists its members in a table that fits the screen', async () => {
    const { code, stdout } = await serfnode(['members', ...nodeFlag], { columns: 60 })
    assert.equal(code, 0)
    const lines = stdout.trimEnd().split('\n')
    assert.match(lines[0] ?? '', /^NAME +ROLE +STATUS +ADDRESS/)
    for (const line of lines) assert.ok(line.length <= 60, line)
    assert.equal(
      (await serfnode(['members', ...nodeFlag, '--role', 'nobody', '--json'])).stdout,
      '[]\n',
    )
  })

  test('can be named by container id or node name, but not by an unknown name', async () => {
    const { Id } = await inspect(name('a'))
    for (const node of [Id, Id.slice(0, 12), `web-${Id.slice(0, 6)}`]) {
      await ok('members', '--node', node)
    }
    const { code, stderr } = await serfnode(['members', '--node', 'nobody'])
    assert.equal(code, 1)
    assert.match(stderr, /^error: no node nobody on this engine\nnodes here: .*sntest-cli-node-a/)
  })

  test('sends events, also from stdin, and reports why it cannot', async () => {
    await ok('event', 'deploy', 'v1', ...nodeFlag)
    for (const stdin of ['v2', 'x'.repeat(600)]) {
      assert.equal((await serfnode(['event', 'deploy', '-', ...nodeFlag], { stdin })).code, 0)
    }
    const stdin = 'x'.repeat(1_000_001)
    const { code, stderr } = await serfnode(['event', 'deploy', '-', ...nodeFlag], { stdin })
    assert.equal(code, 2)
    assert.match(stderr, /more than 1000000 bytes/)
  })

  test('queries the cluster, and prints the answers by name', async () => {
    const argv = ['query', 'where', '{"role":"api"}', '--timeout', '60', ...nodeFlag]
    const text = await eventually(async () => {
      const stdout = await ok(...argv)
      assert.match(stdout, /^api-[0-9a-f]{6}: \{/)
      return stdout
    })
    assert.doesNotMatch(text, /SUCCESS/)
    const lines = (await ok(...argv, '--json', '--role', 'api')).split('\n').filter(Boolean)
    const [answer, end] = lines.map((line) => JSON.parse(line))
    assert.match(answer.name, /^api-/)
    assert.deepEqual(end, { answered: 1, none: 0, silent: [] })
    assert.equal(JSON.parse(answer.payload).role, 'api')
    const none = await serfnode([...argv, '--role', 'web'])
    assert.deepEqual([none.code, none.stdout, none.stderr], [0, '', 'no answer\n'])
  })

  test('prints a token with which a node without a Docker socket joins', async () => {
    const token = await ok('token', ...nodeFlag)
    assert.match(token, /^SN1-/)
    assert.equal(JSON.parse(await ok('token', ...nodeFlag, '--json')).token, token)
    await setup.start('c', { socket: false, peer: token })
    await eventually(async () => {
      const entries = JSON.parse(await ok('members', ...nodeFlag, '--json', '--status', 'alive'))
      assert.equal(entries.length, 3)
    })
  })

  test('is listed by ps with its children, including those that cannot start', async () => {
    const view = await eventually(async () => {
      const entries = JSON.parse(await ok('ps', '--json'))
      const node = entries.find(({ container }: { container: string }) => container === name('a'))
      const states = node.children.map((child: { name: string; state: string }) => [
        child.name,
        child.state,
      ])
      assert.deepEqual(states, [
        ['app', 'running'],
        ['missing', 'backoff'],
      ])
      return node
    })
    assert.equal(view.phase, 'up')
    assert.match(view.children[1].last_reason, /no-such-image/)
    assert.doesNotMatch(JSON.stringify(view), /hunter2/)
    const inside = JSON.parse(await docker('exec', name('a'), 'serfnode', 'ps', '--json'))
    assert.deepEqual(
      inside.map(({ container }: { container: string }) => container),
      [name('a')],
    )
    const { stdout } = await serfnode(['ps'], { columns: 100 })
    for (const line of stdout.trimEnd().split('\n')) assert.ok(line.length <= 100, line)
  })

  test('has its logs and those of its children printed, each line with its source', async () => {
    const lines = (await ok('logs', name('a'))).split('\n')
    assert.ok(
      lines.some((line) => /^web-[0-9a-f]{6} +\| info .*serf is up/.test(line)),
      lines.join('\n'),
    )
    const json = (await ok('logs', name('a'), '--json', '--tail', '1'))
      .split('\n')
      .map((line) => JSON.parse(line))
    for (const { node, time, line } of json) assert.ok(node && time && line !== undefined)
    const { code, stderr } = await serfnode(['logs', `${name('a')}/nobody`])
    assert.equal(code, 1)
    assert.match(stderr, /its children: app/)
  })

  test('has the log of a child followed across a restart', async () => {
    const hello = 'echo hello $(cat /proc/sys/kernel/random/uuid); sleep 1d'
    const talk = { image: BASE, init: true, command: ['sh', '-c', hello] }
    const file = join(folder, 'talk.yml')
    await writeFile(file, JSON.stringify({ children: { talk } }))
    await ok('run', IMAGE, file, '--name', name('talk'), ...ours, '--peer', name('a'))
    const target = `${name('talk')}/talk`
    await eventually(() => ok('logs', target))

    const stop = new AbortController()
    let output = ''
    const onOutput = (text: string): void => {
      output = text
    }
    const followed = serfnode(['logs', '-f', target], { signal: stop.signal, onOutput })
    const waitForStarts = (count: number) =>
      eventually(() => assert.equal(new Set(output.match(/hello \S{36}/g)).size, count, output))
    try {
      await waitForStarts(1)
      await docker('restart', '-t', '1', setup.child('talk', 'talk'))
      await waitForStarts(2)
    } finally {
      stop.abort()
    }
    const { code, stdout } = await followed
    assert.equal(code, 130)
    // Each line appears once, although the engine repeats the log from before the restart.
    assert.equal(stdout.match(/hello/g)?.length, 2, stdout)
    await ok('rm', name('talk'))
  })

  test('can be queried from a container with the Docker socket, as /alias does', async () => {
    const socket = ['-v', '/var/run/docker.sock:/var/run/docker.sock']
    const helper = ['run', '--rm', '--label', 'io.serfnode.helper=cli', ...socket, IMAGE]
    const entries = JSON.parse(await docker(...helper, 'members', ...nodeFlag, '--json'))
    assert.ok(entries.length >= 2)
    const { code, stderr } = await tryDocker([...helper, 'members', '--node', 'nobody'])
    assert.equal(code, 1)
    assert.match(stderr, /^error: no node nobody/)
  })

  test('is stopped with its children, listed as stopped, and started again', async () => {
    assert.equal(await ok('stop', name('a')), name('a'))
    assert.equal(await containerState(name('a')), 'exited')
    assert.equal(await containerState(setup.child('a', 'app')), 'exited')
    const entries = JSON.parse(await ok('ps', '--json'))
    const view = entries.find(({ container }: { container: string }) => container === name('a'))
    assert.equal(view.state, 'exited')
    assert.equal(view.children[0].state, 'stopped')
    const { code, stderr } = await serfnode(['members', ...nodeFlag])
    assert.equal(code, 1)
    const hint = 'start it on its machine: docker start sntest-cli-node-a'
    assert.ok(stderr.includes(`not running (exited)\n${hint}`), stderr)
    await docker('start', name('a'))
  })

  test('leaves children behind after docker rm -f, which gc collects', async () => {
    await eventually(async () =>
      assert.equal(await containerState(setup.child('a', 'app')), 'running'),
    )
    await docker('rm', '-f', name('a'))
    const gone = JSON.parse(await ok('ps', '--json')).find(
      ({ state, children }: { state: string; children: { container: string }[] }) =>
        state === 'gone' && children.some(({ container }) => container === setup.child('a', 'app')),
    )
    assert.ok(gone)
    const dryRun = await ok('gc', '--cluster', cluster, '--dry-run')
    assert.match(dryRun, /^would remove app_app_sntest-cli-node-a \(child of web-/)
    assert.equal(await containerState(setup.child('a', 'app')), 'running')
    const [collected, ...more] = JSON.parse(await ok('gc', '--cluster', cluster, '--json'))
    assert.deepEqual(
      [collected.container, collected.removed, more.length],
      [setup.child('a', 'app'), true, 0],
    )
    assert.equal(await containerState(setup.child('a', 'app')), 'absent')
    assert.equal((await serfnode(['gc', '--cluster', cluster])).stderr, 'nothing to remove\n')
  })

  test('does not remove itself', async () => {
    const { code, stderr } = await tryDocker(['exec', name('b'), 'serfnode', 'rm', '-f', name('b')])
    assert.equal(code, 2)
    assert.match(stderr, /cannot remove itself\non its host: serfnode rm sntest-cli-node-b/)
  })

  test('leaves its shared volume behind after docker rm -f, which gc finds', async () => {
    const node = await setup.start('e', { peer: name('b') })
    await eventually(() => docker('exec', node, 'cat', '/serfnode/parent.json'))
    const mounts = (await inspect(node)).Mounts
    const shared = mounts.find(
      ({ Destination }: { Destination: string }) => Destination === '/serfnode',
    )?.Name
    await docker('rm', '-f', node)
    const output = await ok('gc', '--dry-run')
    assert.match(output, new RegExp(`left: volume ${shared} \\(files that node ${node} shared`))
    const engine = connectDocker({ socketPath: '/var/run/docker.sock', timeoutMs: 60_000 })
    const createContainer = () => assert.fail('with --cluster, gc looks into no volume')
    const clusterOnly = await serfnode(['gc', '--dry-run', '--cluster', cluster], {
      docker: async () => ({ ...engine, createContainer }),
    })
    assert.equal(clusterOnly.code, 0, clusterOnly.stderr)
    await docker('volume', 'rm', shared)
  })

  test('is removed with its children by rm', async () => {
    await ok('run', built, '--name', name('d'), ...ours, '--peer', name('b'))
    await eventually(async () =>
      assert.equal(await containerState(setup.child('d', 'app')), 'running'),
    )
    assert.equal(
      await ok('rm', '-v', name('d'), name('b')),
      [setup.child('d', 'app'), name('d'), name('b')].join('\n'),
    )
    for (const container of [setup.child('d', 'app'), name('d'), name('b')]) {
      assert.equal(await containerState(container), 'absent')
    }
    assert.equal((await serfnode(['rm', name('d')])).code, 1)
    assert.equal((await serfnode(['rm', '--force', name('d')])).code, 0)
  })
})
