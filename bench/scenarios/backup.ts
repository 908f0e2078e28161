import { ensureProgram } from '../../scripts/setup/conda.ts'
import { createSteps } from '../../scripts/setup/steps.ts'
import { IMAGE } from '../../test/support/images.ts'
import { megabytesReceived } from '../../test/support/lab/link-bytes.ts'
import { buildBackupImage, startS3Server } from '../../test/support/lab/s3-server.ts'
import { run, serving, up } from '../../test/support/lab/shop.ts'
import type { Scenario } from '../kit/scenario.ts'
import { runSeries } from '../lab/run-series.ts'
import { withLab } from '../lab/with-lab.ts'
import type { Figure } from '../report/figure.ts'

/** Half in one file, as a database has it, and half in files of 250 kB. */
const fill = (megabytes: number): string =>
  `cd /data; head -c ${megabytes / 2}MB /dev/urandom >table; head -c ${megabytes / 2}MB /dev/urandom | split -b 250kB -a 4 - picture-`

const change = (
  megabytes: number,
): string => `cd /data; head -c 250kB /dev/urandom >"$(mktemp picture-aXXXX)"
  for page in $(shuf -n 10 -i 0-${megabytes * 60}); do dd if=/dev/urandom of=table bs=8k seek=$page count=1 conv=notrunc status=none; done`

export const backup: Scenario = {
  name: 'backup',
  title: 'Off-site backups',
  run: async (context) => {
    await ensureProgram('minio', createSteps(), context.signal)
    const image = await buildBackupImage()
    return withLab(
      context,
      2,
      async (lab): Promise<Figure[]> => {
        const [host, storage] = [lab.host('h1'), lab.host('h2')]
        const megabytes = context.amount(1_000, 100)
        const s3 = await startS3Server(storage, '4g')
        const web = { ...serving('web'), volumes: ['data:/data'] }
        await up(host, {
          'x-serfnode': { backup: s3.settings },
          services: { web },
          volumes: { data: {} },
        })
        const inWeb = (script: string) => host.docker('exec', 'shop-web-1', 'sh', '-ec', script)
        const variables = [...s3.resticEnv, `RESTIC_REPOSITORY=${s3.settings.to}-plain`].flatMap(
          (each) => ['-e', each],
        )
        const restic = (...args: string[]) =>
          host.docker(
            'run',
            '--rm',
            '-h',
            'plain',
            '-v',
            'shop_data:/data:ro',
            ...variables,
            '--entrypoint',
            'restic',
            image,
            ...args,
          )
        const tools = [
          () => run(host, 'backup', 'now', '-p', 'shop'),
          () => restic('backup', '/data'),
        ]
        await inWeb(fill(megabytes))
        await restic('init')
        for (const backUp of tools) await backUp()

        const shares: [number[], number[]] = [[], []]
        const seconds: [number[], number[]] = [[], []]
        const remark = await runSeries(context, 'backups', context.runs(3), async () => {
          await inWeb(change(megabytes))
          for (const [index, backUp] of tools.entries()) {
            const start = performance.now()
            shares[index]?.push((100 * (await megabytesReceived(storage, backUp))) / megabytes)
            seconds[index]?.push((performance.now() - start) / 1000)
          }
        })
        const what = 'restic on the live folder, which is of no single moment'
        return [
          {
            name: 'a later backup of 1 GB: share that is sent',
            measured: `the bytes that the S3 server's machine receives, after one new file of 250 kB and ten changed pages of 8 kB in a file of 500 MB${remark}`,
            unit: '%',
            samples: shares[0],
            plain: { what, samples: shares[1] },
            target: { of: 'max', atMost: 5 },
          },
          {
            name: 'a later backup of 1 GB: duration',
            measured: '`backup now`, from its start to its end',
            unit: 's',
            samples: seconds[0],
            plain: { what, samples: seconds[1] },
          },
        ]
      },
      [IMAGE, image],
    )
  },
}
