// What a Compose `build` does on every engine with BuildKit. Test files run these on their engine.
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { chmod, symlink } from 'node:fs/promises'
import { test } from 'node:test'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { BASE } from '../../support/images.ts'
import type { BuildFixture } from './build-fixture.ts'

const RANDOM = 'cat /proc/sys/kernel/random/uuid'

/** Asks the agent for its keys, and prints the comment of the first. */
const LIST_KEYS = `use IO::Socket;
my $agent = IO::Socket::UNIX->new(Peer => $ENV{SSH_AUTH_SOCK}) or die $!;
print $agent pack('NC', 1, 11);
read $agent, my $length, 4; read $agent, my $reply, unpack('N', $length);
print((unpack 'C N N/a N/a', $reply)[3], "\\n");`

export const testCommonBuildKeys = (fixture: () => BuildFixture): void => {
  test('secrets reach the step that mounts them, and neither the output nor the image', async () => {
    const { begin, compose, run, docker, project } = fixture()
    const secrets = ['file', { source: 'variable', target: 'renamed' }]
    await begin(
      {
        services: { app: { build: { context: 'app', secrets, no_cache: true } } },
        secrets: { file: { file: 'token' }, variable: { environment: 'TOKEN' } },
      },
      {
        token: 'hush-one',
        '.env': 'TOKEN=hush-two',
        'app/Dockerfile': `FROM ${BASE}
RUN --mount=type=secret,id=file --mount=type=secret,id=renamed --mount=type=secret,id=unset cat /run/secrets/* | tr a-z A-Z >/seen`,
      },
    )
    const output = await compose(['build'])
    assert.equal(await run('app', 'cat /seen /run/secrets/* 2>&-; true'), 'HUSH-ONEHUSH-TWO')
    const history = await docker('history', '--no-trunc', `${project}-app`)
    assert.doesNotMatch(output + history + (await docker('inspect', `${project}-app`)), /hush/)
  })

  test("ssh forwards the user's agent, and a key file through an agent of its own", async (t) => {
    const { begin, compose, tryCompose, run, path, write } = fixture()
    await begin(
      { services: { app: { build: { context: 'app', ssh: ['deploy=./key'], no_cache: true } } } },
      {
        'app/list.pl': LIST_KEYS,
        'app/Dockerfile': `FROM ${BASE}\nCOPY list.pl /
RUN --mount=type=ssh perl /list.pl >/keys\nRUN --mount=type=ssh,id=deploy perl /list.pl >>/keys`,
      },
    )
    for (const key of ['key', 'own'])
      execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-C', key, '-f', path(key)])
    const env = { SSH_AUTH_SOCK: path('agent') }
    const agent = spawn('ssh-agent', ['-D', '-a', env.SSH_AUTH_SOCK], { stdio: 'ignore' })
    t.after(() => agent.kill())
    await eventually(() => assert.ok(existsSync(env.SSH_AUTH_SOCK)))
    execFileSync('ssh-add', ['-q', path('own')], { env: { ...process.env, ...env } })
    await compose(['build', '--ssh', 'default'], env)
    assert.equal(await run('app', 'cat /keys'), 'own\nkey')

    assert.match((await tryCompose(['build', '--ssh', 'default'])).stderr, /no running ssh agent/)
    await write({ key: 'hush' })
    const { stderr } = await tryCompose(['build'])
    assert.match(stderr, /build.ssh.deploy: .*key is not a private key/)
    assert.doesNotMatch(stderr, /hush/)
  })

  test('Dockerfile.dockerignore replaces .dockerignore, and files arrive as they are', async () => {
    const { begin, compose, run, path, write } = fixture()
    await begin(
      { services: { app: { build: { context: 'app', dockerfile: 'ci/Dockerfile' } } } },
      {
        'app/ci/Dockerfile': `FROM ${BASE}\nCOPY . /all\nCOPY link /linked`,
        'app/ci/Dockerfile.dockerignore': 'ci\n.dockerignore\nlogs\n!logs/kept\n',
        'app/.dockerignore': 'a-b\n',
        'app/a/é': 'first',
        'app/a-b': '',
        'app/big': 'x'.repeat(5_000_000),
        'app/logs/kept': '',
        'app/logs/dropped': '',
      },
    )
    await symlink('a/é', path('app/link'))
    await chmod(path('app/big'), 0o2751)
    await compose(['build'])
    const listing = 'cd /all; find . ! -type d | sort | xargs; stat -c "%a %s" big; cat /linked'
    assert.equal(
      await run('app', listing),
      './a-b ./a/é ./big ./link ./logs/kept\n2751 5000000\nfirst',
    )
    await write({ 'app/a/é': 'again' })
    await compose(['build'])
    assert.equal(await run('app', 'cat /all/link'), 'again')
  })

  test('no_cache_filter rebuilds only its stages, and the other keys apply to such a build', async () => {
    const { begin, compose, run, docker, project } = fixture()
    const build = {
      context: '.',
      no_cache_filter: ['fresh'],
      target: 'fresh',
      args: { WORD: 'file' },
      labels: { kind: 'test' },
      extra_hosts: ['one=192.0.2.1', 'two=192.0.2.2'],
      network: 'none',
      tags: [`${project}-other`],
      cache_to: ['type=inline', 'type=gha'],
    }
    await begin(
      { services: { app: { build } } },
      {
        Dockerfile: `FROM ${BASE} AS kept\nRUN ${RANDOM} >/kept\nFROM kept AS fresh\nARG WORD
RUN ${RANDOM} >/fresh; echo $WORD $(ls /sys/class/net) $(grep -o '192.0.2..' /etc/hosts) >/facts
FROM fresh\nRUN false`,
      },
    )
    const ids = async () => (await run('app', 'cat /kept /fresh')).split('\n')
    assert.match(
      await compose(['build']),
      /warning: app: build.cache_to: type=gha is not supported/,
    )
    const first = await ids()
    await compose(['build'])
    const second = await ids()
    assert.deepEqual([first[0] === second[0], first[1] === second[1]], [true, false])
    assert.equal(await run('other', 'cat /facts'), 'file lo 192.0.2.1 192.0.2.2')
    assert.equal(await docker('inspect', '-f', '{{.Config.Labels.kind}}', `${project}-app`), 'test')
  })

  test('shm_size, ulimits and extra_hosts apply to the steps', async () => {
    const { begin, compose, run } = fixture()
    const build = {
      context: 'app',
      dockerfile_inline: `FROM ${BASE}\nCOPY . /all
RUN (df -k --output=size /dev/shm | tail -1; ulimit -Sn; ulimit -Hn; getent hosts two) >/facts`,
      shm_size: '96m',
      ulimits: { nofile: { soft: 321, hard: 654 } },
      extra_hosts: ['one=192.0.2.1', 'two=192.0.2.2'],
    }
    await begin({ services: { app: { build } } }, { 'app/only': '' })
    await compose(['build'])
    assert.equal(
      await run('app', 'echo $(cat /facts) $(ls -A /all)'),
      '98304 321 654 192.0.2.2 two only',
    )
  })

  test("a build through BuildKit's own API stops when the command is interrupted", async () => {
    const { begin, tryCompose, docker } = fixture()
    const sleep = `sleep 997.${process.pid}`
    const dockerfile_inline = `FROM ${BASE} AS only\nRUN ${sleep}`
    await begin({ services: { app: { build: { dockerfile_inline, no_cache_filter: ['only'] } } } })
    const listing = 'cat /proc/[0-9]*/cmdline | tr "\\0" " "'
    const isRunning = async (): Promise<boolean> =>
      (await docker('run', '--rm', '--pid', 'host', BASE, 'sh', '-c', listing)).includes(sleep)
    const stop = new AbortController()
    const building = tryCompose(['build'], {}, stop.signal)
    await untilEqual(isRunning, true)
    stop.abort()
    assert.notEqual((await building).code, 0)
    await untilEqual(isRunning, false)
  })

  test('a failed step is reported, also by a build with options that only BuildKit has', async () => {
    const { begin, tryCompose } = fixture()
    const dockerfile_inline = `FROM ${BASE} AS only\nRUN echo about to fail; exit 7`
    await begin({ services: { app: { build: { dockerfile_inline, no_cache_filter: ['only'] } } } })
    const { code, stderr } = await tryCompose(['build'])
    assert.equal(code, 1)
    assert.match(stderr, /^about to fail\nerror: build .* at Step .*exit 7: .*exit code: 7$/m)
  })
}
