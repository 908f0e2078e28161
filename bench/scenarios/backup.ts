import assert from 'node:assert/strict'
import { ensureProgram } from '../../scripts/setup/conda.ts'
import { createSteps } from '../../scripts/setup/steps.ts'
import { IMAGE } from '../../test/support/images.ts'
import type { LabHost } from '../../test/support/lab/host.ts'
import { megabytesReceived } from '../../test/support/lab/link-bytes.ts'
import { buildBackupImage, startS3Server } from '../../test/support/lab/s3-server.ts'
import { run, SHOP_FILE, serving, up } from '../../test/support/lab/shop.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { runSeries } from '../lab/run-series.ts'
import { withLab } from '../lab/with-lab.ts'
import type { Figure } from '../report/figure.ts'
import { median } from '../report/stats.ts'

/** Half in one file, as a database has it, and half in files of 250 kB. */
const fill = (megabytes: number): string =>
  `cd /data; head -c ${megabytes / 2}MB /dev/urandom >table; head -c ${megabytes / 2}MB /dev/urandom | split -b 250kB -a 4 - picture-`

const change = (
  megabytes: number,
): string => `cd /data; head -c 250kB /dev/urandom >"$(mktemp picture-aXXXX)"
  for page in $(shuf -n 10 -i 0-${megabytes * 60}); do dd if=/dev/urandom of=table bs=8k seek=$page count=1 conv=notrunc status=none; done`

type BackedUpShop = {
  host: LabHost
  storage: LabHost
  inWeb(script: string): Promise<string>
  backUp(): Promise<string>
  /** In a container, with the shop's volume at /data, the volume `plain` at /plain, and a repository of its own. */
  restic(...args: string[]): Promise<string>
}

const withShop = async (
  context: ScenarioContext,
  measure: (shop: BackedUpShop) => Promise<Figure[]>,
): Promise<Figure[]> => {
  await ensureProgram('minio', createSteps(), context.signal)
  const image = await buildBackupImage()
  return withLab(
    context,
    2,
    async (lab) => {
      const [host, storage] = [lab.host('h1'), lab.host('h2')]
      const s3 = await startS3Server(storage, '4g')
      const web = { ...serving('web'), volumes: ['data:/data'] }
      await up(host, {
        // Like the compared restic, no run removes an old backup.
        'x-serfnode': { backup: { ...s3.settings, keep: { last: 100 } } },
        services: { web },
        volumes: { data: {} },
      })
      const flags = [
        ...[...s3.resticEnv, `RESTIC_REPOSITORY=${s3.settings.to}-plain`].map(
          (each) => `-e${each}`,
        ),
        ...['-vshop_data:/data:ro', '-vplain:/plain', '-hplain', '--entrypoint=restic'],
      ]
      const restic = (...args: string[]) => host.docker('run', '--rm', ...flags, image, ...args)
      await restic('init')
      return measure({
        host,
        storage,
        inWeb: (script) => host.docker('exec', 'shop-web-1', 'sh', '-ec', script),
        backUp: () => run(host, 'backup', 'now', '-p', 'shop'),
        restic,
      })
    },
    [IMAGE, image],
  )
}

const LIVE_FOLDER = 'restic on the live folder, which is of no single moment'

export const backup: Scenario = {
  name: 'backup',
  title: 'Off-site backups',
  run: (context) =>
    withShop(context, async ({ storage, inWeb, backUp, restic }) => {
      const megabytes = context.amount(1_000, 100)
      const tools = [backUp, () => restic('backup', '/data')]
      await inWeb(fill(megabytes))
      for (const tool of tools) await tool()

      const shares: [number[], number[]] = [[], []]
      const seconds: [number[], number[]] = [[], []]
      const remark = await runSeries(context, 'backups', context.runs(3), async () => {
        await inWeb(change(megabytes))
        for (const [index, tool] of tools.entries()) {
          const start = performance.now()
          shares[index]?.push((100 * (await megabytesReceived(storage, tool))) / megabytes)
          seconds[index]?.push((performance.now() - start) / 1000)
        }
      })
      return [
        {
          name: 'a later backup of 1 GB: share that is sent',
          measured: `the bytes that the S3 server's machine receives, after one new file of 250 kB and ten changed pages of 8 kB in a file of 500 MB${remark}`,
          unit: '%',
          samples: shares[0],
          plain: { what: LIVE_FOLDER, samples: shares[1] },
          target: { of: 'max', atMost: 5 },
        },
        {
          name: 'a later backup of 1 GB: duration',
          measured: '`backup now`, from its start to its end',
          unit: 's',
          samples: seconds[0],
          plain: { what: LIVE_FOLDER, samples: seconds[1] },
        },
      ]
    }),
}

/** Adds folders of 100 files of 4 kB, until there are `count` files. */
const fillWithFiles = (count: number): string => `cd /data; for folder in $(seq ${count / 100}); do
  [ -d $folder ] || { mkdir $folder; head -c 400kB /dev/urandom | split -b 4kB - $folder/; }; done`

const CHANGE_FILES =
  'for file in $(find /data -type f | shuf -n 10); do head -c 4kB /dev/urandom >$file; done'
const FINGERPRINT = 'cd /data; find . -type f | sort | xargs cat | md5sum'

/** The target is `factor` times the median of restic, plus 2 s. */
type TimedPair = { name: string; measured: string; what: string; factor: number }

const LATER_BACKUP: TimedPair = {
  name: 'a later backup',
  measured: '`backup now`, after ten files of 4 kB have changed, with no old backup to remove',
  what: LIVE_FOLDER,
  factor: 2,
}
const RESTORE: TimedPair = {
  name: 'a restore',
  measured: '`backup restore`, with its trial and its undo',
  what: '`restic restore` into an empty folder',
  factor: 3,
}
const LISTING: TimedPair = {
  name: '`backup ls`',
  measured: 'from its start to its end',
  what: '`restic snapshots`',
  factor: 2,
}

export const backupFiles: Scenario = {
  name: 'backup-files',
  title: 'Off-site backups of small files',
  run: (context) =>
    withShop(context, async ({ host, inWeb, backUp, restic }) => {
      const figures: Figure[] = []
      for (const count of [2_000, context.amount(20_000, 4_000)]) {
        const times = new Map<TimedPair, [own: number[], plain: number[]]>()
        const time = async (pair: TimedPair, ...tools: (() => Promise<unknown>)[]) => {
          const samples = times.get(pair) ?? [[], []]
          times.set(pair, samples)
          for (const [index, tool] of tools.entries()) {
            const start = performance.now()
            await tool()
            samples[index]?.push((performance.now() - start) / 1000)
          }
        }
        const command =
          (...args: string[]) =>
          () =>
            run(host, 'backup', ...args, '-f', SHOP_FILE)
        const backUpPlain = () => restic('backup', '/data')
        await inWeb(fillWithFiles(count))
        await Promise.all([backUp(), backUpPlain()])
        const files = `${count.toLocaleString('en')} small files`
        const remark = await runSeries(context, files, context.runs(3), async () => {
          await inWeb(CHANGE_FILES)
          await time(LATER_BACKUP, backUp, backUpPlain)
          const stored = await inWeb(`${FINGERPRINT}; ${CHANGE_FILES}`)
          await host.docker('volume', 'rm', 'plain')
          await time(RESTORE, command('restore', '--yes'), () =>
            restic('restore', 'latest', '--target', '/plain'),
          )
          assert.equal(await inWeb(FINGERPRINT), stored)
          if (count === 2_000) await time(LISTING, command('ls'), () => restic('snapshots'))
        })
        for (const [{ name, measured, what, factor }, [samples, plain]] of times)
          figures.push({
            name: `${files}: ${name}`,
            measured: `${measured}; the target is ${factor} times restic, plus 2 s${remark}`,
            unit: 's',
            samples,
            plain: { what, samples: plain },
            target: { of: 'median', atMost: Math.round(10 * (factor * median(plain) + 2)) / 10 },
          })
      }
      return figures
    }),
}
