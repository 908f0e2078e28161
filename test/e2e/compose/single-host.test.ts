// @test tier=fast needs=docker shares=demo

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { get } from 'node:http'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { after, before, describe, test } from 'node:test'
import { serfnode } from '../../cli/harness.ts'
import { testCluster } from '../../support/cluster.ts'
import { docker, tryDocker } from '../../support/docker.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { BASE } from '../../support/images.ts'
import { leftoverNetwork } from '../../support/leftover-network.ts'

/** A web server that answers with $TEXT, or for /db with the answer of `db`. */
const SERVER = `
use IO::Socket;
$SIG{TERM} = sub { exit 0 };
my ($port) = @ARGV;
die "no text\\n" unless $ENV{TEXT};
my $server = IO::Socket::INET->new(LocalPort => $port, Listen => 128, ReuseAddr => 1) or die $!;
# One client at a time, so a silent client must not block the others.
$SIG{ALRM} = sub { die "silence\n" };
while (my $client = $server->accept) {
  alarm 30;
  my $line = my $first = <$client>;
  $line = <$client> while defined $line && $line =~ /\\S/;
  my $text = $ENV{TEXT};
  if ($first =~ /db/) {
    my $db = IO::Socket::INET->new(PeerAddr => 'db', PeerPort => 5432) or die $!;
    print $db "GET / HTTP/1.0\\r\\n\\r\\n";
    local $/;
    ($text) = <$db> =~ /\\r\\n\\r\\n(.*)/s;
  }
  print $client "HTTP/1.1 200 OK\\r\\nConnection: close\\r\\nContent-Length: " . length($text) . "\\r\\n\\r\\n$text";
  close $client;
  alarm 0;
}`

const AGENT = '/run/service/agent'
const PORT = 18_080
const PROJECT = 'sntest-shop'

const composeFile = (text: string): string =>
  JSON.stringify({
    name: PROJECT,
    services: {
      web: {
        image: BASE,
        command: 'perl /server.pl 80',
        configs: ['server.pl'],
        scale: 2,
        environment: { TEXT: text },
        ports: [`${PORT}:80`],
        depends_on: ['db'],
      },
      db: {
        image: BASE,
        command: 'perl /server.pl 5432',
        configs: ['server.pl'],
        environment: { TEXT: 'data' },
        volumes: ['data:/data'],
        expose: ['5432'],
        'x-serfnode': { reachable_from: ['nodes'] },
      },
    },
    volumes: { data: {} },
    // Compose needs dollars escaped.
    configs: { 'server.pl': { content: SERVER.replaceAll('$', '$$$$') } },
  })

const request = (path = '/'): Promise<string> =>
  new Promise((resolve, reject) => {
    const url = `http://127.0.0.1:${PORT}${path}`
    get(url, { agent: false, timeout: 30_000 }, (response) => {
      let text = ''
      response.setEncoding('utf8').on('data', (part) => {
        text += part
      })
      response.on('end', () => resolve(text)).on('error', reject)
    }).on('error', reject)
  })

/** The running containers of the project, as `NAME ID`. */
const containers = async (): Promise<string[]> => {
  const label = `label=com.docker.compose.project=${PROJECT}`
  const lines = await docker('ps', '--filter', label, '--format', '{{.Names}} {{.ID}}')
  return lines.split('\n').sort()
}

describe('serfnode up', () => {
  const cluster = testCluster('services')
  const env = { SERFNODE_CLUSTER: cluster.cluster }
  let cwd = ''
  const run = (...argv: string[]) => serfnode(argv, { cwd, env })
  const up = async (webText: string, ...options: string[]) => {
    await writeFile(join(cwd, 'compose.yaml'), composeFile(webText))
    return run('up', ...options)
  }

  before(async () => {
    cwd = await mkdtemp(join(tmpdir(), 'sntest-up-'))
  })
  after(async () => {
    await run('down', '-v')
    cluster[Symbol.dispose]()
    await rm(cwd, { recursive: true })
  })

  test('starts the services with their ports and names, and prints the URL', async () => {
    const { code, stdout, stderr } = await up('one')
    assert.equal(code, 0, stderr)
    assert.equal(stdout, `web  http://localhost:${PORT}\n`)
    assert.equal(await request(), 'one')
    assert.equal(await request('/db'), 'data')
  })

  test('changes nothing when nothing has changed', async () => {
    const before = await containers()
    assert.equal((await up('one')).code, 0)
    assert.deepEqual(await containers(), before)
  })

  test('loses none of 10,000 requests during three updates', async () => {
    const stats = { sent: 0, lost: [] as string[], texts: new Set<string>() }
    let done = false
    const loop = async (): Promise<void> => {
      while (!done || (stats.sent < 10_000 && stats.lost.length === 0)) {
        stats.sent++
        await request().then(
          (text) => stats.texts.add(text),
          (error) => stats.lost.push(String(error)),
        )
      }
    }
    const loops = [loop(), loop()]
    try {
      for (const text of ['two', 'one', 'three']) assert.equal((await up(text)).code, 0)
    } finally {
      done = true
    }
    await Promise.all(loops)
    assert.deepEqual(stats.lost, [])
    assert.deepEqual([...stats.texts], ['one', 'two', 'three'])
  })

  test('rolls back a version that does not run, and says why', async () => {
    // The server exits without a text.
    const { code, stderr } = await up('')
    assert.equal(code, 1)
    assert.match(
      stderr,
      /web was not updated and runs as before: exited with code \d+\n {2}no text/,
    )
    assert.equal(await request(), 'three')
    assert.equal((await up('three')).code, 0)
  })

  test('keeps services running while their node restarts, and supervises them again afterwards', async () => {
    // Wait for the last update to finish: two for web, and one for db.
    await untilEqual(async () => (await containers()).length, 3)
    const before = await containers()
    await docker('restart', 'serfnode-host')
    assert.deepEqual(await containers(), before)
    await untilMatch(() => request().catch(String), /^three$/)
    const [first = ''] = before
    await docker('kill', first.split(' ')[0] ?? '')
    await untilEqual(async () => (await containers()).length, before.length)
  })

  test('keeps connections open while the agent restarts', async () => {
    const socket = connect(PORT, '127.0.0.1')
    await once(socket, 'connect')
    const agent = () => docker('exec', 'serfnode-host', 's6-svstat', '-o', 'pid', AGENT)
    const before = await agent()
    await docker('exec', 'serfnode-host', 's6-svc', '-r', AGENT)
    await eventually(async () => assert.notEqual(await agent(), before))
    // Once `up` succeeds, the agent has reconciled the services.
    assert.equal((await up('three')).code, 0)
    socket.write('GET / HTTP/1.0\r\n\r\n')
    assert.match(await text(socket), /three$/)
  })

  test('accepts no connection for a stopped service, and does once it is started again', async () => {
    const [db = ''] = await containers()
    await docker('stop', db.split(' ')[0] ?? '')
    const connects = "exit !IO::Socket::INET->new(PeerAddr => 'db:5432', Timeout => 5)"
    const command = ['exec', `${PROJECT}-web-1`, 'perl', '-MIO::Socket', '-e', connects]
    const { code, stderr } = await tryDocker(command)
    assert.deepEqual([code, stderr], [1, ''])
    await run('start', 'db')
    await untilEqual(async () => (await tryDocker(command)).code, 0)
    assert.equal(await request('/db'), 'data')
  })

  test('lets services and nodes of the cluster reach each other by name', async () => {
    const command = ['perl', '-e', SERVER, '7000']
    const children = { app: { image: BASE, command, environment: { TEXT: 'from a node' } } }
    await cluster.start('other', { role: 'other', yml: JSON.stringify({ children }) })
    const httpGetCommand = (host: string, port: number): string[] => [
      'perl',
      '-MIO::Socket',
      '-e',
      `$s = IO::Socket::INET->new(PeerAddr => '${host}', PeerPort => ${port}) or die "$@\n"; print $s "GET / HTTP/1.0\\r\\n\\r\\n"; print <$s>`,
    ]
    const requestFrom = (container: string, host: string, port: number) => () =>
      tryDocker(['exec', container, 'timeout', '10', ...httpGetCommand(host, port)]).then(
        ({ stdout, stderr }) => stdout + stderr,
      )
    await untilMatch(requestFrom(`${PROJECT}-web-1`, 'other', 7000), /from a node$/)
    await untilMatch(
      requestFrom(cluster.child('other', 'app'), `db.${PROJECT}.serf`, 5432),
      /data$/,
    )
  })

  test('works with scale, exec, restart, stop, start and ps', async () => {
    assert.equal((await run('scale', `${PROJECT}/web=0`)).code, 0)
    const scaled = await run('scale', 'web=1')
    assert.equal(scaled.stdout, 'web  ready\n', scaled.stderr)
    assert.equal((await run('exec', 'web', 'printenv', 'TEXT')).stdout, 'three\n')
    assert.equal((await run('exec', 'web', 'sh', '-c', 'exit 7')).code, 7)
    assert.equal((await run('restart', 'web')).stdout, `${PROJECT}-web-1\n`)
    await run('stop', 'web')
    await untilEqual(
      async () => (await containers()).some((container) => container.includes('-web-')),
      false,
    )
    await run('start', 'web')
    await untilMatch(() => request().catch(String), /^three$/)
    const row = new RegExp(`^${PROJECT}/web\\.1 +\\S+ +\\S+ +running `, 'm')
    await untilMatch(async () => (await run('ps')).stdout, row)
  })

  test('does not treat services that were not named as orphans', async () => {
    const before = await containers()
    assert.equal((await up('three', 'db', '--remove-orphans')).code, 0)
    assert.deepEqual(await containers(), before)
  })

  test('removes a service that left the file only with --remove-orphans', async () => {
    const file = JSON.parse(composeFile('three'))
    await writeFile(
      join(cwd, 'compose.yaml'),
      JSON.stringify({ ...file, services: { db: file.services.db } }),
    )
    assert.match((await run('up')).stderr, /no longer in the file: web/)
    assert.equal((await run('up', '--remove-orphans')).code, 0)
    await untilEqual(async () => (await containers()).length, 1)
  })

  test('keeps the node after down while it has settings', async () => {
    assert.equal((await run('host', 'set', 'log_level=warn')).code, 0)
    assert.match((await run('down')).stderr, /stays until .*serfnode host set log_level=\)/)
    assert.match((await run('host', 'settings')).stdout, /log_level +warn/)
    assert.equal((await run('host', 'set', 'log_level=')).code, 0)
  })

  test('leaves nothing behind after down -v', async () => {
    const { code, stderr } = await run('down', '-v')
    assert.equal(code, 0, stderr)
    const leftovers = [
      await docker('ps', '-aq', '--filter', `label=com.docker.compose.project=${PROJECT}`),
      await docker('ps', '-aq', '--filter', 'name=serfnode-host'),
      await docker('volume', 'ls', '-q', '--filter', `label=com.docker.compose.project=${PROJECT}`),
      await docker('volume', 'ls', '-q', '--filter', 'name=serfnode-host'),
      await leftoverNetwork(docker),
    ]
    assert.deepEqual(leftovers, ['', '', '', '', ''])
    assert.equal((await tryDocker(['inspect', 'serfnode-host'])).code, 1)
  })
})
