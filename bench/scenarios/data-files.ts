import assert from 'node:assert/strict'
import { eventually } from '../../test/support/eventually.ts'
import { bash, type DatabaseApp } from '../../test/support/lab/database-app.ts'
import type { LabHost } from '../../test/support/lab/host.ts'
import { joinHosts } from '../../test/support/lab/shop.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { measureBusyVolume } from '../lab/data/measure-busy-volume.ts'
import { withDatabaseApp } from '../lab/data/written-service.ts'

/** Step N writes the file N, and deletes the oldest. So the files of any moment have consecutive numbers. */
const writer = (count: number): string => `exec perl -MIO::Socket -e '
  $| = 1; chdir "/data";
  sub put { open F, ">new"; print F $_[1]; close F or die $!; rename "new", $_[0] or die $! }
  sub path { $_[0] % 1000 . "/$_[0]" }
  sub step { put(path($n), "$n\\n" x 300); unlink path($n - ${count}); $n++ }
  if (open F, "next") { $n = <F> } else { mkdir $_ for 0 .. 999; $n = 0; step while $n < ${count} }
  $SIG{TERM} = sub { $is_stopped = 1 };
  print "ready to accept writes\\n";
  until ($is_stopped) {
    step for 1 .. 5;
    put("next", $n);
    $receiver = $ENV{RECEIVER} && IO::Socket::INET->new($ENV{RECEIVER});
    print $receiver "GET /files/", $n - 1, " HTTP/1.0\\r\\n\\r\\n" if $receiver;
    select undef, undef, undef, 0.1;
  }'`

/** Prints the number of each file, unless its content is wrong. */
const LIST = `chdir shift; undef $/;
  for (<*/*>) { open F, $_; s,.*/,,; <F> eq "$_\\n" x 300 or die "$_ is wrong\\n"; print "$_\\n" }`

const measure = async (app: DatabaseApp, context: ScenarioContext) => {
  const [h1, count] = [app.lab.host('h1'), context.amount(100_000, 2_000)]
  const acknowledged = () => app.receiver.requests('/files/')
  const files = {
    ...bash(writer(count)),
    environment: { RECEIVER: new URL(app.receiver.url).host },
    volumes: ['files:/data'],
  }
  const deploy = (standby?: string) =>
    app.deploy(h1, {
      services: { files },
      volumes: { files: standby ? { 'x-serfnode': { standby } } : {} },
    })
  const untilWritten = async (): Promise<void> => {
    const since = Date.now()
    await eventually(async () => assert.ok(((await acknowledged()).at(-1)?.at ?? 0) > since), {
      every: 500,
    })
  }
  const assertCopy = async (host: LabHost, folder: string, before: number): Promise<void> => {
    const listing = await host.exec(['perl', '-e', LIST, folder])
    const numbers = listing
      .split('\n')
      .map(Number)
      .sort((a, b) => a - b)
    const [first = 0, last = 0] = [numbers[0], numbers.at(-1)]
    assert.equal(last - first + 1, numbers.length, 'a file is missing, or a deleted one is there')
    assert.ok([count, count + 1].includes(numbers.length), `${numbers.length} files`)
    const { path = '' } = (await acknowledged()).findLast(({ at }) => at < before) ?? {}
    assert.ok(last >= Number(path.split('/')[2]), `the copy ends before ${path}`)
  }
  context.note('writing the files')
  await deploy()
  await joinHosts(h1, app.hosts.slice(1), ['-v', 'serfnode-host:/var/lib/serfnode'])
  await untilWritten()
  return measureBusyVolume(
    {
      app,
      service: 'files',
      serve: writer(count),
      title: '100,000 files',
      about:
        'they have 2 KB each and are in 1,000 folders, up to 50 a second are created and deleted, and the last copy must have exactly the files of one moment',
      deploy,
      untilWritten,
      assertCopy,
    },
    context,
  )
}

export const dataFiles: Scenario = {
  name: 'data-files',
  title: 'moves and standby copies of 100,000 small files',
  run: (context) => withDatabaseApp(context, [], (app) => measure(app, context)),
}
