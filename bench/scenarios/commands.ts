// Times the everyday commands on a small and a large project: on the host, from a laptop, and as requests.
import { BASE, IMAGE } from '../../test/support/images.ts'
import {
  type Comparison,
  compareCommands,
  type Tool,
  unlessNetworkStays,
} from '../kit/compare-commands.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { sampleApp } from '../lab/sample-app.ts'
import { openTimedShell, ROUND_TRIP_MS, type TimedShell } from '../lab/timed-shell.ts'
import { withLab } from '../lab/with-lab.ts'
import type { Figure } from '../report/figure.ts'

type Row = Pick<Comparison, 'peer' | 'atMostMs'> & {
  /** The words after `serfnode`. SIZE is the number of services, and COUNT rises with each call. */
  line: string
  /** The peer's whole command. By default Compose gets the same words. */
  theirs?: string
  name?: string
  /** Compose's words for what precedes each run, untimed. */
  before?: string
  variables?: string
  runs?: number
  isCpu?: true
}

const nearPeer = (peerMs: number): number => 1.5 * peerMs + 150
const like = (line: string, more?: Partial<Row>): Row => ({ line, atMostMs: nearPeer, ...more })
const besideDocker = (line: string, theirs = 'docker ps'): Row => ({
  line,
  theirs,
  peer: `\`${theirs}\``,
})

const FIRST_UP: Row = {
  name: 'the first `up`',
  line: 'up -d',
  before: 'down',
  runs: 2,
  atMostMs: (peerMs) => peerMs / 2,
}
const PS: Row = { line: 'ps', runs: 7 }
const IDLE_UP: Row = { name: '`up` with nothing to do', line: 'up -d', runs: 7 }
const EVERYDAY: readonly Row[] = [
  like('logs'),
  like('compose exec -T worker1 true', { name: '`exec`' }),
  like('compose run --rm -T worker1 true', { name: '`run --rm`' }),
  like('restart worker1', { name: '`restart` of one service' }),
  like('up -d', { name: 'an update of one service', variables: 'REVISION=COUNT' }),
  like('rollback web', {
    name: '`rollback` of one service',
    variables: 'REVISION=COUNT',
    before: 'up -d',
    theirs: 'compose up -d',
    peer: 'an update with Compose',
  }),
  besideDocker('history'),
  besideDocker('doctor', 'docker info'),
]
const TAR = `docker run --rm -i -v composeSIZE_files:/files -w /files ${BASE} tar`
const ON_HOST: readonly Row[] = [
  { ...PS, atMostMs: () => 150 },
  { line: 'compose ps', runs: 7, atMostMs: () => 150 },
  { ...IDLE_UP, atMostMs: () => 200 },
  ...EVERYDAY,
  like('compose cp ../SIZE.bin worker1:/', { name: '`cp` of 1.25 MB for each service' }),
  like('scale worker2=2', { name: '`scale` from 1 to 2', before: 'scale worker2=1' }),
  like('compose stop worker3', { name: '`stop` of one service', before: 'start worker3' }),
  like('start worker3', { name: '`start` of one service', before: 'stop worker3' }),
  ...['host ls', 'what-if', 'explain web', 'status', 'alerts ls', 'jobs ls', 'ingress ls'].map(
    (line) => besideDocker(line),
  ),
  besideDocker('kv ls'),
  besideDocker('volume ls', 'docker volume ls'),
  {
    name: '`volume export` of 500 files for each service',
    line: 'volume export serfnodeSIZE_files -o /srv/ours.tar',
    theirs: `${TAR} c . >/srv/theirs.tar`,
    peer: 'tar in a container, of no single moment',
  },
  {
    name: '`volume import` of those',
    line: 'volume import serfnodeSIZE_files /srv/ours.tar --yes',
    theirs: `compose stop web && ${TAR} x </srv/theirs.tar && compose start web`,
    peer: 'stop, tar and start, without an undo',
    runs: 2,
  },
]
const CONFIG = like('config', { name: 'the CPU time of `config`', isCpu: true, runs: 7 })

const API_PORT = 7381
const ROUTES = ['/v1/replicas', '/v1/projects', '/v1/releases', '/v1/usage', '/metrics']

const createBench = (context: ScenarioContext, shell: TimedShell, size: number) => {
  const folderOf = (tool: Tool): string => `/srv/${tool}${size}`
  let count = 0
  const fill = (line: string): string =>
    line.replaceAll('SIZE', `${size}`).replace('COUNT', () => `${++count}`)
  const forBoth = async (line: string): Promise<void> => {
    await shell.time(folderOf('serfnode'), `serfnode compose ${line}`)
    await shell.time(folderOf('compose'), `compose ${line}`).catch(unlessNetworkStays)
  }
  const write = async (): Promise<void> => {
    await shell.host.write(`${folderOf('serfnode')}/compose.yaml`, sampleApp(size, 18_081))
    await shell.host.write(`${folderOf('compose')}/compose.yaml`, sampleApp(size, 18_082))
  }
  const lineOf = (tool: Tool, row: Row, isDistant: boolean): string => {
    const { line, variables = '', theirs = `compose ${line.replace(/^compose /, '')}` } = row
    if (tool === 'serfnode')
      return `${variables} serfnode ${isDistant ? '-H ssh://distant' : ''} ${line}`
    const local = `${variables} ${theirs}`
    return isDistant ? `ssh distant 'cd ${folderOf(tool)}; PATH=/srv/bin:$PATH; ${local}'` : local
  }
  const compare = (row: Row, isDistant = false): Promise<Figure[]> =>
    compareCommands(context, {
      runs: 3,
      ...row,
      name: `${size} services${isDistant ? ', from a laptop' : ''}: ${row.name ?? `\`${row.line}\``}`,
      measured: isDistant
        ? `the whole command with its login, through a proxy that adds ${ROUND_TRIP_MS} ms to each round trip`
        : 'the whole command, where the node of the host runs already. Serfnode waits until a new container is ready and has the traffic; Compose stops the old one first, and does not wait',
      prepare: async (tool) => {
        const program = tool === 'serfnode' ? 'serfnode compose' : tool
        const { variables = '', before } = row
        if (before) await shell.time(folderOf(tool), fill(`${variables} ${program} ${before}`))
        await shell.time('/', UNTIL_AT_REST)
      },
      run: async (tool) => {
        const times = await shell.time(folderOf(tool), fill(lineOf(tool, row, isDistant)))
        return row.isCpu ? times.cpu : times.wall
      },
    })
  return { write, forBoth, compare }
}

/** A replaced container drains after its update has ended, and would slow the next command. */
const UNTIL_AT_REST = 'while docker ps -a --format {{.Names}} | grep -q web-1_; do sleep 0.2; done'

/** Starts the node, and keeps it beyond the `down` of each measured project. */
const openHost = async (shell: TimedShell): Promise<void> => {
  await shell.host.write('/srv/other/compose.yaml', sampleApp(1, 18_080))
  const calls = ['up -d', 'up -d', 'ps', 'compose ps', `host set api_publish=${API_PORT}`]
  await shell.time('/srv/other', calls.map((line) => `serfnode ${line}`).join(' && '))
}

const measureRoutes = async (context: ScenarioContext, shell: TimedShell, size: number) => {
  const token = await shell.host.docker(
    'exec',
    'serfnode-host',
    'serfnode',
    'host',
    'settings',
    '--token',
  )
  const figures: Figure[] = []
  for (const route of ROUTES) {
    const targets = {
      serfnode: ['-H', `Authorization: Bearer ${token}`, `http://127.0.0.1:${API_PORT}${route}`],
      compose: ['--unix-socket', '/run/docker.sock', 'http://docker/containers/json'],
    }
    const curl = ['curl', '-fsS', '-o', '/dev/null', '-w', '%{time_total}']
    const row = await compareCommands(context, {
      name: `${size} services: \`GET ${route}\``,
      measured: 'one request of curl with a new connection, at the published port',
      peer: "the engine's list of containers",
      runs: 9,
      run: async (tool) => 1000 * Number(await shell.host.exec([...curl, ...targets[tool]])),
    })
    figures.push(...row)
  }
  return figures
}

const listSizes = (context: ScenarioContext): number[] => [4, context.amount(40, 5)]

const measureOnHost = async (context: ScenarioContext, shell: TimedShell) => {
  await openHost(shell)
  const figures: Figure[] = []
  for (const size of listSizes(context)) {
    const bench = createBench(context, shell, size)
    await bench.write()
    await shell.time('/srv', `head -c ${size * 1250}kB /dev/urandom >${size}.bin`)
    figures.push(...(await bench.compare(FIRST_UP)))
    await bench.forBoth(
      `exec -T web sh -c 'head -c ${size}MB /dev/urandom | split -b 2kB -a 4 - /files/'`,
    )
    for (const row of ON_HOST) figures.push(...(await bench.compare(row)))
    figures.push(...(await measureRoutes(context, shell, size)))
    await bench.forBoth('down')
  }
  for (const size of [10, 100]) {
    const bench = createBench(context, shell, size)
    await bench.write()
    figures.push(...(await bench.compare(CONFIG)))
  }
  return figures
}

const measureFromLaptop = async (context: ScenarioContext, shell: TimedShell) => {
  await Promise.all([openHost(shell), shell.addSlowLogin()])
  const figures: Figure[] = []
  for (const size of listSizes(context)) {
    const bench = createBench(context, shell, size)
    await bench.write()
    await bench.forBoth('up -d')
    for (const row of [PS, IDLE_UP, ...EVERYDAY])
      figures.push(...(await bench.compare({ ...row, runs: 3, atMostMs: undefined }, true)))
    await bench.forBoth('down')
  }
  return figures
}

const inLab =
  (measure: typeof measureOnHost): Scenario['run'] =>
  (context) =>
    withLab(context, 1, async (lab) => measure(context, await openTimedShell(context, lab)), [
      IMAGE,
      BASE,
    ])

export const commands: Scenario = {
  name: 'commands',
  title: 'everyday commands on a host',
  run: inLab(measureOnHost),
}

export const laptop: Scenario = {
  name: 'laptop',
  title: 'everyday commands from a laptop',
  run: inLab(measureFromLaptop),
}
