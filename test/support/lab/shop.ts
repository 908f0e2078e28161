import assert from 'node:assert/strict'
import type { PlacementView } from '../../../src/views/placement-view.ts'
import { eventually } from '../eventually.ts'
import { IMAGE, SOCKET } from '../images.ts'
import { commandOn } from './command.ts'
import type { LabHost } from './host.ts'

export const SHOP_FILE = '/srv/shop/compose.yaml'

/** Answers on port 80 with $TEXT and its hostname. `/db` returns the answer of the service `db`. */
const SERVER = `
use IO::Socket;
$| = 1; $SIG{CHLD} = 'IGNORE'; $SIG{TERM} = sub { exit 0 };
die "no text\\n" unless $ENV{TEXT};
my $server = IO::Socket::INET->new(LocalPort => 80, Listen => 128, ReuseAddr => 1) or die $!;
print "serving $ENV{TEXT}\\n";
while (1) {
  my $client = $server->accept or next;
  next if fork;
  my $line = my $first = <$client>;
  $line = <$client> while $line =~ /\\S/;
  my $text = "$ENV{TEXT} $ENV{HOSTNAME}";
  if ($first =~ m{/([\\w-]+) }) {
    my $other = IO::Socket::INET->new(PeerAddr => $1, PeerPort => 80) or exit;
    print $other "GET / HTTP/1.0\\r\\n\\r\\n";
    local $/;
    ($text) = <$other> =~ /\\r\\n\\r\\n(.*)/s or exit;
  }
  print $client "HTTP/1.1 200 OK\\r\\nConnection: close\\r\\nContent-Length: " . length($text) . "\\r\\n\\r\\n$text";
  exit;
}`

/** A Compose service that answers with this text, and exits if the text is empty. */
export const serving = (text: string) => ({
  image: IMAGE,
  entrypoint: ['perl', '-e', SERVER.replaceAll('$', '$$$$')],
  environment: { TEXT: text },
  expose: ['80'],
  tmpfs: ['/serfnode'],
})

const succeed = async (host: LabHost, argv: string[]) => {
  const { code, stdout, stderr } = await commandOn(host, argv, {
    HOME: '/srv/home/root',
    TMPDIR: '/srv',
  })
  assert.equal(code, 0, `serfnode ${argv.join(' ')} on ${host.name}: ${stderr}`)
  return { stdout, stderr }
}

/** Every host of a lab measures the load of this machine, so these lines may appear at any time. */
const OVERLOAD_LINES = /^(load +)?\S+ is overloaded: .*\n/gm

/** Runs `serfnode` on a host, asserts that it succeeds, and returns its output without the load. */
export const run = async (host: LabHost, ...argv: string[]): Promise<string> =>
  (await succeed(host, argv)).stdout.replace(OVERLOAD_LINES, '').trim()

/** Like `run`, for what the command writes to standard error. */
export const runForMessages = async (host: LabHost, ...argv: string[]): Promise<string> =>
  (await succeed(host, argv)).stderr

export const up = async (host: LabHost, file: object): Promise<string> => {
  await host.write(SHOP_FILE, JSON.stringify(file))
  return run(host, 'up', '-f', SHOP_FILE)
}

/** Waits until a host sees `count` hosts up, and the replicas of `service`, or of all services, ready. */
export const untilSettled = (
  host: LabHost,
  count: number,
  service?: string,
): Promise<PlacementView> =>
  eventually(
    async () => {
      const view: PlacementView = JSON.parse(await run(host, 'ps', '--services', '--json'))
      const upHosts = view.hosts.filter(
        ({ state, fetching }) => state === 'up' && fetching.length === 0,
      )
      const unsettled = view.replicas.filter(
        (replica) =>
          replica.service === (service ?? replica.service) && (!replica.ready || replica.moving),
      )
      assert.deepEqual(
        [upHosts.length, unsettled],
        [count, []],
        JSON.stringify([view.hosts, unsettled]),
      )
      return view
    },
    { every: 1_000 },
  )

/** Joins other hosts to the first one's cluster, using only Docker. */
export const joinHosts = async (
  first: LabHost,
  others: readonly LabHost[],
  flags: readonly string[] = [],
): Promise<void> => {
  const token = await run(first, 'token')
  const options = ['--name', 'serfnode-host', '--restart', 'unless-stopped', ...SOCKET, ...flags]
  await Promise.all(
    others.map((host) =>
      host.docker('run', '-d', ...options, '-e', 'SERFNODE_HOST=1', '-e', `PEER=${token}`, IMAGE),
    ),
  )
  for (const host of [...others, first]) await untilSettled(host, others.length + 1)
}

/** The running replicas, as the engines list them: `h1 shop-web-1 <id> <start>`. */
export const replicasOn = async (hosts: readonly LabHost[]): Promise<string[]> => {
  const script = `docker ps -q --filter name=^/shop- | xargs -r docker inspect -f '{{slice .Name 1}} {{.Config.Hostname}} {{.State.StartedAt}}'`
  const perHost = hosts.map(async (host) =>
    (await host.exec(['sh', '-c', script]))
      .split('\n')
      .filter(Boolean)
      .map((line) => `${host.name} ${line}`),
  )
  return (await Promise.all(perHost)).flat().sort()
}

export const fetchShop = (host: LabHost, path = '/'): Promise<string> =>
  host.exec(['curl', '-sS', '--noproxy', '*', '-m', '30', `http://127.0.0.1:8080${path}`])

/** The start and end of a request in Unix ms, and its answer if it got one. */
export type TimedRequest = { at: number; end: number; text?: string }

/** Requests a URL every 50 ms, without waiting for earlier answers, until a file exists or for ten minutes. */
export const CLIENT = `
const [url, file, ms] = process.argv.slice(1), until = Date.now() + 6e5
const timer = setInterval(() => {
  if (require('fs').existsSync(file) || Date.now() > until) return clearInterval(timer)
  let at = Date.now(), text
  require('http').get(url, { agent: false, signal: AbortSignal.timeout(+ms) }, (answer) => answer.on('data', (part) => { text = String(part) }))
    .on('error', () => {}).on('close', () => console.log(JSON.stringify({ at, end: Date.now(), text })))
}, 50)`

/** Sends requests from this host while `work` runs, and returns them. */
export const recordRequests = async (
  host: LabHost,
  work: () => Promise<unknown>,
): Promise<TimedRequest[]> => {
  const file = `/run/stop-requests-${Date.now()}`
  const client = host.exec(['node', '-e', CLIENT, 'http://127.0.0.1:8080', file, '30000'], {
    timeoutMs: 700_000,
  })
  await work().finally(() => host.exec(['touch', file]))
  return (await client).split('\n').map((line) => JSON.parse(line))
}

/** The unanswered requests among those that started after `after`. */
export const lostRequests = (requests: readonly TimedRequest[], after = 0): TimedRequest[] =>
  requests.filter(({ at, text }) => at > after && text === undefined)
