import { join } from 'node:path'
import { DIST } from '../../../scripts/setup/paths.ts'
import type { LabHost } from '../../support/lab/host.ts'

export const NEW_CLI = join(DIST, 'cli.cjs')

export const command =
  (cli: string, host: LabHost) =>
  (...argv: string[]): Promise<string> =>
    host.exec([
      'env',
      '-u',
      'DOCKER_HOST',
      'HOME=/srv/home/root',
      'TMPDIR=/srv',
      'node',
      cli,
      ...argv,
    ])

export const nodeImage = (host: LabHost): Promise<string> =>
  host.docker('inspect', '-f', '{{.Image}}', 'serfnode-host')
