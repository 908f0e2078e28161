import { DATABASES } from '../../../test/support/databases.ts'
import { eventually } from '../../../test/support/eventually.ts'
import type { LabHost } from '../../../test/support/lab/host.ts'
import { run } from '../../../test/support/lab/shop.ts'
import { openSsh } from '../../../test/support/lab/ssh.ts'
import type { ScenarioContext } from '../../kit/scenario.ts'
import { runSeries } from '../run-series.ts'
import { volumeFolder, type WrittenService } from './written-service.ts'

/** When the service in that container last logged that it accepts writes. */
const untilAccepting = (host: LabHost, container: string): Promise<number> =>
  eventually(async () => {
    const lines = await host.exec([
      'sh',
      '-c',
      `docker logs -t ${container} 2>&1 | grep 'ready to accept'`,
    ])
    return Date.parse(lines.split('\n').at(-1)?.split(' ')[0] ?? '')
  })

/** Leaves the service where it was, and resolves to the downtime in seconds. */
const moveByHand = async (
  { app, service, serve, untilWritten }: WrittenService,
  from: LabHost,
  to: LabHost,
  ssh: string,
): Promise<number> => {
  await to.docker('volume', 'create', 'plain')
  await from.exec(['sync'])
  await run(from, 'stop', service)
  const [stop] = (await app.receiver.requests(`/${service}/`)).slice(-1)
  const unpack = `tar -C ${volumeFolder('plain')} --numeric-owner -xp && sync -f ${volumeFolder('plain')}`
  await from.exec([
    'sh',
    '-ec',
    `tar -C ${volumeFolder(`shop_${service}`)} -c . | ${ssh} root@${to.address} '${unpack}'`,
  ])
  await to.docker(
    'run',
    '-d',
    '--name',
    'plain',
    '-v',
    'plain:/data',
    DATABASES,
    'bash',
    '-c',
    serve,
  )
  const acceptsAt = await untilAccepting(to, 'plain')
  await to.exec(['sh', '-ec', 'docker rm -f plain; docker volume rm plain'])
  await run(from, 'start', service)
  await untilWritten()
  return (acceptsAt - (stop?.at ?? Number.NaN)) / 1000
}

/** Moves the service between h1 and h2. `gaps` are the times between two acknowledged writes. */
export const measureMoves = async (written: WrittenService, context: ScenarioContext) => {
  const { app, service, untilWritten } = written
  const { key, knownHosts } = await openSsh(app.lab)
  let [from, to] = [app.lab.host('h1'), app.lab.host('h2')]
  const [ours, plain, gaps]: [number[], number[], number[]] = [[], [], []]
  const remark = await runSeries(context, 'moves', context.runs(3), async () => {
    plain.push(
      await moveByHand(written, from, to, `ssh -i ${key} -o UserKnownHostsFile=${knownHosts}`),
    )
    const [old = ''] =
      /shop_\w+\.superseded\S+/.exec(await run(from, 'move', service, to.name)) ?? []
    await untilWritten()
    const acceptsAt = await untilAccepting(to, `shop-${service}-1`)
    const times = (await app.receiver.requests(`/${service}/`)).map(({ at }) => at)
    const stoppedAt = Math.max(...times.filter((at) => at < acceptsAt))
    ours.push((acceptsAt - stoppedAt) / 1000)
    gaps.push((Math.min(...times.filter((at) => at > stoppedAt)) - stoppedAt) / 1000)
    await run(from, 'volume', 'rm', old, '--yes')
    ;[from, to] = [to, from]
  })
  const what = 'stop, `tar` over ssh, `sync` and `docker run`'
  return { samples: ours, plain: { what, samples: plain }, gaps, remark }
}
