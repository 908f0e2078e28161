// The downtime of a move and the pause for a standby copy, of a volume that is written all the time.
import { IMAGE } from '../../../test/support/images.ts'
import type { LabHost } from '../../../test/support/lab/host.ts'
import { run } from '../../../test/support/lab/shop.ts'
import type { ScenarioContext } from '../../kit/scenario.ts'
import { type Figure, withRatio } from '../../report/figure.ts'
import { runSeries } from '../run-series.ts'
import { measureMoves } from './measure-moves.ts'
import { volumeFolder, type WrittenService } from './written-service.ts'

export type BusyVolume = WrittenService & {
  /** Begins the name of each figure. */
  title: string
  /** What is written, and how the copy is checked. */
  about: string
  deploy(standby: string): Promise<unknown>
  /** Throws unless the folder is consistent, and has all that was acknowledged before that time. */
  assertCopy(host: LabHost, folder: string, before: number): Promise<void>
}

/** Resolves to the pause in seconds. The volume `paused` keeps the copy for the next run. */
const copyByHand = async ({ service }: BusyVolume, host: LabHost): Promise<number> => {
  const mounts = `-v shop_${service}:/from:ro -v paused:/to --tmpfs /serfnode`
  // Exit code 24 is for a file that has vanished.
  const script = `docker run -d --name paused --network none ${mounts} --entrypoint sleep ${IMAGE} infinity
    copy() { docker exec paused rsync -aHAXS --numeric-ids --delete /from/ /to/; }
    copy || [ $? = 24 ]
    start=$(date +%s%3N)
    docker pause shop-${service}-1; copy; docker unpause shop-${service}-1
    end=$(date +%s%3N)
    docker rm -f paused; sync; echo $((end - start))`
  return Number((await host.exec(['sh', '-ec', script])).split('\n').at(-1)) / 1000
}

const measurePauses = async (volume: BusyVolume, context: ScenarioContext): Promise<Figure> => {
  const { app, service, title, about } = volume
  const host = app.lab.host((await app.where(service))[0] ?? '')
  const other = app.hosts.find(({ name }) => name !== host.name) ?? host
  const copy = async () => {
    const [copied] = await Promise.all([
      app.untilCopied(host, `shop_${service}`),
      run(host, 'volume', 'copy', service),
    ])
    return copied.copy
  }
  await Promise.all([app.untilCopied(host, `shop_${service}`), volume.deploy('1h')])
  const [ours, plain]: [number[], number[]] = [[], []]
  let takenAt = 0
  const remark = await runSeries(context, 'copies', context.runs(3), async () => {
    plain.push(await copyByHand(volume, host))
    await volume.untilWritten()
    const { pause_ms, taken } = await copy()
    ours.push(pause_ms / 1000)
    takenAt = Date.parse(taken)
    await volume.untilWritten()
  })
  context.note('checking the copy')
  const standby = await other.docker('volume', 'ls', '-qf', `name=shop_${service}.standby`)
  const folder = await other.exec(['sh', '-c', `ls -d ${volumeFolder(standby)}/[0-9]* | tail -1`])
  await volume.assertCopy(other, folder, takenAt)
  return {
    name: `${title}: pause for a standby copy`,
    measured: `from the agent's request to pause until the engine has unpaused; ${about}${remark}`,
    unit: 's',
    samples: ours,
    plain: { what: 'a local `rsync` in `docker pause`, after a live one', samples: plain },
    target: { of: 'median', atMost: 2 },
  }
}

/** The moves come first, so the check of the last standby copy also finds what they have lost. */
export const measureBusyVolume = async (
  volume: BusyVolume,
  context: ScenarioContext,
): Promise<Figure[]> => {
  const { samples, plain, remark } = await measureMoves(volume, context)
  const downtime: Figure = {
    name: `${volume.title}: downtime of a move`,
    measured: `from the last acknowledged write until the service on the new host accepts writes${remark}`,
    unit: 's',
    samples,
    plain,
  }
  return [...withRatio(downtime, 1), ...withRatio(await measurePauses(volume, context), 1)]
}
