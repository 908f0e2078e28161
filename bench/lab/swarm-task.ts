import { IMAGE } from '../../test/support/images.ts'
import type { Lab } from '../../test/support/lab/lab.ts'
import { until } from '../kit/until.ts'

/** Prints each change of the tasks' addresses, as resolved from inside their network. */
const WATCH_SCRIPT = `
const { resolve4 } = require('dns').promises
let before
const poll = async () => {
  const now = (await resolve4('tasks.web').catch(() => [])).sort().join()
  if (now !== before) console.log(Date.now() + ' ' + now)
  before = now
  setTimeout(poll, 5)
}
poll()`

const HEALTH = ['--health-cmd', 'test ! -e /tmp/unhealthy', '--health-interval', '1s']

/** Starts a Docker Swarm service with two tasks. Each run makes one of them unhealthy. */
export const startSwarm = async (lab: Lab, signal: AbortSignal) => {
  const host = lab.host('h1')
  await host.docker('swarm', 'init', '--advertise-addr', host.address)
  await host.docker('network', 'create', '-d', 'overlay', '--attachable', 'bench')
  const service = ['service', 'create', '-d', '--name', 'web', '--replicas', '2', '--init']
  const serviceArgs = [
    ...HEALTH,
    '--health-retries',
    '1',
    '--restart-delay',
    '0s',
    '--network',
    'bench',
  ]
  await host.docker(...service, ...serviceArgs, '--entrypoint', 'sleep 1d', IMAGE)
  const watch = ['run', '-d', '--name', 'watch', '--network', 'bench', '--entrypoint', 'node']
  await host.docker(...watch, IMAGE, '-e', WATCH_SCRIPT)

  const readChanges = async () =>
    (await host.docker('logs', 'watch')).split('\n').map((line) => {
      const [at = '', addresses = ''] = line.split(' ')
      return { at: Number(at), addresses: addresses.split(',').filter(Boolean) }
    })
  const wait = { signal, withinMs: 60_000, everyMs: 100 }
  const untilBothResolve = () =>
    until(
      'two tasks have addresses',
      async () => (await readChanges()).at(-1)?.addresses.length === 2 || undefined,
      wait,
    )

  return {
    /** Seconds from the engine's event that a task is unhealthy until its address is gone. */
    measureUnhealthy: async (): Promise<number> => {
      await untilBothResolve()
      const running = await host.docker(
        'ps',
        '-q',
        '--filter',
        'label=com.docker.swarm.service.name=web',
      )
      const [task = ''] = running.split('\n')
      const format = '{{(index .NetworkSettings.Networks "bench").IPAddress}}'
      const address = await host.docker('inspect', '-f', format, task)
      const startedAt = Date.now()
      await host.docker('exec', task, 'touch', '/tmp/unhealthy')
      const gone = await until(
        'the address is gone',
        async () =>
          (await readChanges()).find(
            ({ at, addresses }) => at > startedAt && !addresses.includes(address),
          ),
        wait,
      )
      const times = ['--since', `${startedAt / 1000}`, '--until', `${Date.now() / 1000}`]
      const filter = ['--filter', `container=${task}`, '--filter', 'event=health_status']
      const events = await host.docker(
        'events',
        ...times,
        ...filter,
        '--format',
        '{{.TimeNano}} {{.Action}}',
      )
      const event = events.split('\n').find((line) => line.includes('unhealthy'))
      return (gone.at - Number(event?.split(' ')[0]) / 1e6) / 1000
    },
  }
}
