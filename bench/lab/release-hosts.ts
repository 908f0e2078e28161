import { join } from 'node:path'
import { DIST } from '../../scripts/setup/paths.ts'
import { IMAGE, SOCKET } from '../../test/support/images.ts'
import type { LabHost } from '../../test/support/lab/host.ts'
import { SHOP_FILE, serving } from '../../test/support/lab/shop.ts'
import { buildRelease, RELEASE_COMMITS } from '../../test/support/released.ts'
import type { ScenarioContext } from '../kit/scenario.ts'
import { waitFor } from './orchestrators.ts'

/** One version of Serfnode: the path of its command, and its image. */
export type Build = { cli: string; image: string }

export const TODAY: Build = { cli: join(DIST, 'cli.cjs'), image: IMAGE }

/** Builds a released version, which is removed at the end of the scenario. */
export const openRelease = async (
  { note, atEnd }: ScenarioContext,
  version: string,
): Promise<Build> => {
  note(`building ${version}`)
  const image = 'sntest-bench-release'
  const { cli, remove } = await buildRelease(RELEASE_COMMITS.get(version) ?? version, image)
  atEnd(remove)
  return { cli, image }
}

const ENV = ['env', '-u', 'DOCKER_HOST', 'HOME=/srv/home/root', 'TMPDIR=/srv']

/** Makes these hosts a cluster that runs the services. It takes only steps that 1.1.0 knows. */
export const deployWithBuild = async (
  { cli, image }: Build,
  [first, ...others]: readonly [LabHost, ...LabHost[]],
  services: object,
  signal: AbortSignal,
) => {
  const run = (...argv: string[]) => first.exec([...ENV, 'node', cli, ...argv])
  const up = async (wanted: object) => {
    await first.write(SHOP_FILE, JSON.stringify({ services: wanted }))
    await run('up', '-f', SHOP_FILE)
  }
  const areAllUp = async () => {
    const view: { hosts: { state: string }[] } = JSON.parse(await run('ps', '--services', '--json'))
    return view.hosts.filter(({ state }) => state === 'up').length === others.length + 1
  }
  for (const host of [first, ...others]) await host.docker('tag', image, IMAGE)
  await up({ web: serving('ok') })
  const variables = ['-e', 'SERFNODE_HOST=1', '-e', `PEER=${await run('token')}`]
  for (const host of others)
    await host.docker('run', '-d', '--name', 'serfnode-host', ...SOCKET, ...variables, IMAGE)
  await waitFor('all hosts are up', areAllUp, signal)
  const down = () => run('down', '-p', 'shop')
  await down()
  await up(services)
  return { up, down }
}
