import { join } from 'node:path'
import { DIST } from '../../../scripts/setup/paths.ts'
import { STAGED_IMAGE } from '../../../src/operations/upgrade/read-installation.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { runForMessages } from '../../support/lab/shop.ts'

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

/** Records the containers that these hosts start from now on. Returns a function that reads their names. */
export const recordStarts = async (hosts: readonly LabHost[]): Promise<() => Promise<string>> => {
  const record = `setsid docker events -f event=start --format '{{.Actor.Attributes.name}}' >/srv/starts 2>&1 </dev/null &`
  await Promise.all(hosts.map((host) => host.exec(['sh', '-c', record])))
  return async () =>
    (await Promise.all(hosts.map((host) => host.exec(['cat', '/srv/starts'])))).join('\n')
}

/** The lab cannot reach Debian, so a host gets the image for `upgrade` as if it had been built there. */
export const stageImage = async (
  host: LabHost,
  from: string,
  instruction: string,
): Promise<void> => {
  await host.write('/srv/image/Dockerfile', `FROM ${from}\n${instruction}\n`)
  await host.docker('build', '-t', STAGED_IMAGE, '/srv/image')
}

/** An instruction for `stageImage`: the node fails later than other hosts would take over its replicas. */
export const FAIL_SLOWLY = `RUN sed -i '1a sleep 15; echo no luck; exit 3' /usr/lib/serfnode/entry`

export const nodeImage = (host: LabHost): Promise<string> =>
  host.docker('inspect', '-f', '{{.Image}}', 'serfnode-host')

export const stopNodes = (hosts: readonly LabHost[]): Promise<string[]> =>
  Promise.all(hosts.map((host) => host.docker('stop', 'serfnode-host')))

/** The way out for a stopped node below the floor, with the image `from`. Resolves to what it says. */
export const upgradeStopped = async (host: LabHost, from: string): Promise<string> => {
  await host.docker('tag', from, STAGED_IMAGE)
  return runForMessages(host, 'upgrade')
}

export const WAY_OUT = /older than 1\.18\.0.*docker stop serfnode-host.*ssh:\/\/USER@HOST upgrade/s
