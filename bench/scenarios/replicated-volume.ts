import type { LabHost } from '../../test/support/lab/host.ts'
import {
  APP,
  openReplicatedVolume,
  REPLICATED,
  type ReplicatedVolume,
} from '../../test/support/lab/replicated-volume.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { type Figure, withRatio } from '../report/figure.ts'

const HOUR_MS = 3_600_000
const IDLE = { ...APP, command: ['sleep', 'infinity'] }

/** Prints the milliseconds that each of 200 files of 8 kB has taken to write, and then to read. */
const SMALL = `import json, os, sys, tempfile, time
os.chdir(tempfile.mkdtemp(dir=sys.argv[1]))
def timed(name, mode):
    start = time.perf_counter()
    with open(name, mode) as file:
        file.write(os.urandom(8000)) if mode == 'wb' else file.read()
    return 1000 * (time.perf_counter() - start)
print(json.dumps([[timed(str(n), mode) for n in range(200)] for mode in ('wb', 'rb')]))`

const SINK = `import socket
for connection, _ in iter(socket.create_server(('', 9000)).accept, None):
    while connection.recv(1 << 20): pass
    connection.close()`

const SEND = `import socket, sys
connection = socket.create_connection(('sink', 9000))
for _ in range(int(sys.argv[1])): connection.sendall(bytes(1 << 20))
connection.shutdown(socket.SHUT_WR); connection.recv(1)`

const FILL = `import os, sys
for n in range(int(sys.argv[1])):
    os.makedirs(f'/files/{n // 1000}', exist_ok=True)
    with open(f'/files/{n // 1000}/{n}', 'wb') as file: file.write(os.urandom(4000))`

const on = (host: string) => ({
  deploy: { placement: { constraints: [`node.hostname == ${host}`] } },
})

const time = async (work: () => Promise<unknown>): Promise<number> => {
  const start = performance.now()
  await work()
  return (performance.now() - start) / 1000
}

const exec = async (app: ReplicatedVolume, host: LabHost, service: string, ...line: string[]) =>
  host.exec(['docker', 'exec', await app.containerOn(host, service), ...line], {
    timeoutMs: HOUR_MS,
  })

const measureFiles = async (app: ReplicatedVolume, context: ScenarioContext): Promise<Figure[]> => {
  const h1 = app.lab.host('h1')
  const small = async (service: string, folder: string): Promise<[number[], number[]]> =>
    JSON.parse(await exec(app, h1, service, 'python3', '-c', SMALL, folder))
  const plain = await small('web', '/tmp')
  const results = {
    'all hosts': await small('web', '/files'),
    'one host': await small('single', '/files'),
  }
  const figures = Object.entries(results).flatMap(([access, samples]) =>
    (['written', 'read'] as const).map(
      (verb, at): Figure => ({
        name: `a file of 8 kB is ${verb}, with users on ${access}`,
        measured: 'from open to close, 200 files in turn',
        unit: 'ms',
        samples: samples[at] ?? [],
        plain: { what: "the container's own disk", samples: plain[at] ?? [] },
        target: { of: 'median', atMost: verb === 'written' ? 10 : 2 },
      }),
    ),
  )
  const megabytes = `${context.amount(200, 20)}`
  const [own, tunnel]: [number[], number[]] = [[], []]
  for (let left = context.runs(3); left > 0; left--) {
    own.push(
      await time(() =>
        exec(
          app,
          h1,
          'web',
          'dd',
          'if=/dev/zero',
          'of=/files/large',
          'bs=1M',
          `count=${megabytes}`,
          'conv=fsync',
        ),
      ),
    )
    tunnel.push(await time(() => exec(app, h1, 'web', 'python3', '-c', SEND, megabytes)))
  }
  const large = {
    name: `a file of ${megabytes} MB is written`,
    measured: '`dd` with `fsync`',
    unit: 's',
    samples: own,
  } as const
  return [
    ...figures,
    ...withRatio(
      { ...large, plain: { what: 'as many bytes through the tunnel', samples: tunnel } },
      2,
    ),
  ]
}

const measureMemory = async (app: ReplicatedVolume): Promise<Figure> => {
  const script =
    "cat /proc/[0-9]*/smaps_rollup | awk '/^Pss:/ { sum += $2 } END { print sum / 1000 }'"
  const samples: number[] = []
  for (const host of app.servers) {
    const read = async (service: string) =>
      Number(await exec(app, host, service, 'sh', '-c', script))
    samples.push((await read('files-copy')) + (await read('files-mount')))
  }
  return {
    name: 'memory of a volume on a host',
    measured: 'the PSS of its copy and its mount, after those files',
    unit: 'MB',
    samples,
    target: { of: 'median', atMost: 70 },
  }
}

const measureFill = async (app: ReplicatedVolume, count: number): Promise<Figure[]> => {
  const [h1, h2] = [app.lab.host('h1'), app.lab.host('h2')]
  const deploy = async (files: object) => {
    const services = {
      web: { ...IDLE, ...on('h1'), volumes: ['files:/files'] },
      sink: { ...IDLE, ...on('h2'), volumes: ['target:/files'] },
    }
    await app.writeProject(services, { files, target: {} })
    await app.serfnode('up')
  }
  await deploy({})
  await exec(app, h1, 'web', 'python3', '-c', FILL, `${count}`)
  const daemon =
    "printf '[files]\\npath = /files\\nread only = no\\nuse chroot = no\\n' >/tmp/conf; rsync --daemon --port 9000 --config /tmp/conf"
  await exec(app, h2, 'sink', 'sh', '-c', daemon)
  const rsync = await time(async () => {
    await exec(app, h1, 'web', 'rsync', '-a', '/files/', 'rsync://sink:9000/files')
    await exec(app, h2, 'sink', 'sync', '-f', '/files')
  })
  await deploy(REPLICATED)
  const samples: number[] = []
  for (const host of app.except(h1)) {
    const log = await host.docker('logs', '-t', await app.containerOn(host, 'files-copy'))
    const [began = 0, ended = 0] = [/^(\S+) is being filled/m, /^(\S+) is whole/m].map((line) =>
      Date.parse(line.exec(log)?.[1] ?? ''),
    )
    samples.push((ended - began) / 1000)
  }
  const figure = {
    name: `an empty host gets ${count.toLocaleString('en')} files`,
    measured: 'of 4 kB, from the start of the transfer until the copy is whole',
    unit: 's',
    samples,
  } as const
  return withRatio({ ...figure, plain: { what: 'rsync through the tunnel', samples: [rsync] } }, 5)
}

export const replicatedVolume: Scenario = {
  name: 'replicated-volume',
  title: 'the speed and the memory of a replicated volume',
  run: async (context): Promise<Figure[]> => {
    const app = await openReplicatedVolume()
    context.atEnd(app.lab.close)
    await app.found()
    const services = {
      web: { ...IDLE, volumes: ['files:/files'], deploy: { mode: 'global' } },
      single: { ...IDLE, ...on('h1'), volumes: ['own:/files'] },
      sink: { ...APP, ...on('h2'), command: ['python3', '-c', SINK] },
    }
    await app.writeProject(services, { files: REPLICATED, own: REPLICATED })
    await app.serfnode('up')
    const figures = [...(await measureFiles(app, context)), await measureMemory(app)]
    await app.serfnode('down', '-v', '--yes')
    return [...figures, ...(await measureFill(app, context.amount(100_000, 2_000)))]
  },
}
