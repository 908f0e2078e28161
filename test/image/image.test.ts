// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { promisify } from 'node:util'
import { aliveMembers, testCluster, untilMembers } from '../support/cluster.ts'
import { docker, inspect, tryDocker } from '../support/docker.ts'
import { eventually } from '../support/eventually.ts'
import { BASE, IMAGE } from '../support/images.ts'
import { inside } from '../support/inside.ts'

const packageFile = resolve(import.meta.dirname, '../../package.json')
const { version } = JSON.parse(readFileSync(packageFile, 'utf8')) as { version: string }

describe('the image', () => {
  const cluster = testCluster('image')
  let node = ''
  before(async () => {
    node = await cluster.start('a', { role: 'a' })
    await inside(node, '/me')
  })
  after(() => cluster[Symbol.dispose]())

  const sh = (command: string) => inside(node, 'sh', '-c', command)

  test('has its version in labels', async () => {
    const image = await inspect(IMAGE)
    assert.equal(image.Config.Labels['io.serfnode.image'], version)
    assert.equal(image.Config.Labels['org.opencontainers.image.version'], version)
  })

  test('has the licence of each Debian package that it adds to its base', async () => {
    // The folder of a package may be a link to that of another.
    const listMissing = `dpkg-query -W -f '/usr/share/doc/\${Package}/copyright\\n' | xargs realpath -m |
      while read -r file; do [ -s "$file" ] || echo "$file"; done`
    const inBase = (await docker('run', '--rm', BASE, 'sh', '-c', listMissing)).split('\n')
    const missing = (await sh(listMissing)).split('\n')
    assert.deepEqual(
      missing.filter((file) => file && !inBase.includes(file)),
      [],
    )
    assert.match(await sh('cat /usr/share/doc/rsync/copyright'), /common-licenses\/GPL-3/)
    assert.match(await sh('cat /usr/share/common-licenses/GPL-3'), /GNU GENERAL PUBLIC LICENSE/)
  })

  test('has the licences of Node, Serfnode and the bundled packages', async () => {
    const read = (file: string) => inside(node, 'cat', `/usr/share/doc/${file}`)
    assert.match(await read('node/LICENSE'), /^Node\.js is licensed/)
    assert.match(await read('serfnode/LICENSE'), /Mozilla Public License/)
    const bundled = await read('serfnode/THIRD-PARTY-LICENSES')
    // Of the agent, the command, the dashboard, and a dependency's dependency.
    for (const name of ['@msgpack/msgpack', 'commander', 'preact', 'streamx']) {
      assert.match(bundled, new RegExp(`^===== ${name} \\S+ =====[^=]+Copyright`, 'm'))
    }
  })

  test('has the pinned Node and Serf', async () => {
    const pin = resolve(import.meta.dirname, '../../image/node.json')
    const { version: pinned } = JSON.parse(readFileSync(pin, 'utf8'))
    assert.equal(await inside(node, 'node', '--version'), `v${pinned}`)
    assert.match(await sh('dpkg -s serf'), /^Version: 0\.10\.1-1/m)
  })

  test('runs s6 as PID 1, which reaps orphans', async () => {
    assert.match(await sh("tr '\\0' ' ' < /proc/1/cmdline"), /^s6-svscan /)
    await sh('sh -c "sleep 0.2 & exec true" ; sleep 0.5')
    await eventually(async () =>
      assert.equal(await sh("grep -l '^State:.Z' /proc/[0-9]*/status || true"), ''),
    )
  })

  test('runs Serf without root, supplementary groups or capabilities', async () => {
    const status = await sh('cat /proc/$(pidof serf)/status')
    assert.match(status, /^Uid:\s+60000\s+60000\s+60000\s+60000$/m)
    assert.match(status, /^Gid:\s+60000\s+60000\s+60000\s+60000$/m)
    assert.match(status, /^Groups:\s+(60000)?\s*$/m)
    assert.match(status, /^CapEff:\s+0+$/m)
  })

  test('lets root use the Serf RPC, and refuses callers without the key', async () => {
    assert.equal((await aliveMembers(node)).length, 1)
    const bare = await tryDocker(['exec', node, '/usr/bin/serf', 'members'])
    assert.match(bare.stdout + bare.stderr, /Authentication required/)
    const other = await tryDocker(['exec', '--user', '60000', node, 'serf', 'members'])
    assert.match(other.stdout + other.stderr, /Authentication required/)
  })

  test('finds the Serf RPC at the configured port', async () => {
    const other = await cluster.start('port', { yml: 'serfnode: {rpc_port: 7474}\n' })
    await inside(other, '/me')
    assert.ok((await aliveMembers(other)).length > 0)
    await docker('rm', '-fv', other)
  })

  test('does not expose the RPC key in the process list', async () => {
    const key = await inside(node, 'cat', '/run/serfnode/rpc-auth')
    assert.ok(key.length > 20)
    // Lists the processes while a long-running command of the wrapper is active.
    const script = `
      serf monitor > /dev/null &
      until [ "$(readlink /proc/$!/exe)" = /usr/bin/serf ]; do sleep 0.1; done
      cat /proc/[0-9]*/cmdline
      kill $!`
    const lines = await sh(script)
    assert.match(lines, /serf\0monitor/)
    assert.ok(!lines.includes(key))
  })

  test('restarts a killed agent and leaves Serf running', async () => {
    const serf = await sh('pidof serf')
    const agent = await sh('pidof node')
    await sh(`kill -9 ${agent}`)
    await eventually(async () => {
      const now = await sh('pidof node || true')
      if (now === '' || now === agent) throw new Error(`the agent is process ${now || 'none'}`)
    })
    assert.equal(await sh('pidof serf'), serf)
  })

  test('restarts the agent although its code cache is damaged', async () => {
    const agent = await sh('pidof node')
    const overwrite = 'dd of=/usr/lib/serfnode/agent.cache bs=1k seek=1 conv=notrunc status=none'
    await sh(`yes | head -c 100000 | ${overwrite}; kill -9 ${agent}`)
    await eventually(async () => {
      assert.notEqual(await sh('pidof node'), agent)
      assert.match(await sh('serfnode members'), /^a-\S+ +a +up /m)
    })
  })

  test('stops cleanly: Serf leaves and the exit code is 0', async () => {
    const other = await cluster.start('other', { role: 'other' })
    await untilMembers(other, 2)
    // Docker would kill it only after ten minutes, with another exit code.
    await docker('stop', '-t', '600', node)
    assert.equal((await inspect(node)).State.ExitCode, 0)
    await eventually(async () => {
      assert.match(await inside(other, 'serf', 'members', '-status=left'), /^a-[0-9a-f]{6}\./)
    })
    await docker('stop', other)
    await docker('start', node)
    await inside(node, '/me')
    await untilMembers(node, 1)
  })

  test('does not let /me print an address left over from before a container restart', async () => {
    const script =
      'mkdir -p /run/serfnode; echo old | tee /run/serfnode/me /agent_up; timeout 0.5 /me'
    const label = ['--label', 'io.serfnode.test=image']
    const result = await tryDocker([
      'run',
      '--rm',
      ...label,
      '--entrypoint',
      'sh',
      IMAGE,
      '-c',
      script,
    ])
    assert.deepEqual([result.code, result.stdout], [124, 'old\n'])
  })

  test('exits with 2 and one message if a setting is invalid', async () => {
    const result = await cluster.runToEnd('wrong', { yml: 'serfnod: {}\n' })
    assert.equal(result.code, 2)
    assert.match(result.stderr + result.stdout, /serfnode\.yml:1:1.*serfnod/)
  })

  test("keeps its command's --env-file from Node.js, which would empty a pipe", async () => {
    await sh(`echo 'services: { web: { image: $NAME } }' >/tmp/compose.yaml`)
    const config = 'serfnode config -f /tmp/compose.yaml --env-file /dev/stdin'
    assert.match(await sh(`echo NAME=piped | ${config}`), /image: piped/)
  })

  test('prints shell functions that call its CLI', async () => {
    const alias = await docker('run', '--rm', '--label', 'io.serfnode.test=image', IMAGE, '/alias')
    const script = `${alias}\nserfnode version; sf version`
    const { SERFNODE_IMAGE: _, ...env } = process.env
    const { stdout } = await promisify(execFile)('sh', ['-c', script], { env, cwd: cluster.folder })
    assert.equal(stdout.split(version).length - 1, 2, stdout)
  })

  test('works as the base of a Dockerfile from 2015', async () => {
    const folder = join(cluster.folder, 'wrapped')
    mkdirSync(folder)
    writeFileSync(join(folder, 'serfnode.yml'), 'serfnode: {role: wrapped}\n')
    const from = `FROM ${IMAGE}\nCOPY serfnode.yml /serfnode.yml\n`
    writeFileSync(join(folder, 'Dockerfile'), from)
    const image = `${cluster.cluster}-wrapped`
    await docker('build', '-q', '-t', image, folder)
    try {
      const wrapped = await cluster.start('wrapped', { image })
      await inside(wrapped, '/me')
      assert.match(await inside(wrapped, 'serf', 'members'), /role=wrapped/)
      assert.equal((await inspect(wrapped)).Config.Labels['io.serfnode.image'], version)
    } finally {
      await tryDocker(['rm', '-fv', cluster.container('wrapped')])
      await tryDocker(['rmi', image])
    }
  })
})
