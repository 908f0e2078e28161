import { join } from 'node:path'
import { HOST_NODE } from '../../../../src/runtime/labels.ts'
import { untilMatch } from '../../eventually.ts'
import { IMAGE, SOCKET } from '../../images.ts'
import type { LabHost } from '../../lab/host.ts'
import { run, untilSettled } from '../../lab/shop.ts'
import { buildNetworkPrograms, NETWORK_PROGRAMS } from '../../network-programs.ts'
import { buildTools } from '../../tools-image.ts'
import { APP_FOLDER, APP_IMAGE, composeFile, MEMBER_SERVICE, type Release } from './compose-file.ts'

export const COMPOSE_FILE = '/srv/soak/compose.yaml'
export const WATCHER = 'watcher'
export const FIRST_RELEASE: Release = { release: 0, build: 0 }

/** Builds the images that each host starts with, and returns their names. */
export const buildImages = async (): Promise<string[]> => {
  await buildNetworkPrograms()
  await buildTools(APP_IMAGE, APP_FOLDER, { BASE: IMAGE, BUILD: `${FIRST_RELEASE.build}` })
  return [IMAGE, NETWORK_PROGRAMS, APP_IMAGE]
}

export const writeRelease = (host: LabHost, release: Release, hasStandby: boolean): Promise<void> =>
  host.write(COMPOSE_FILE, JSON.stringify(composeFile(release, hasStandby)))

/** Starts a host's node with the command that docs/reference/hosts.md gives. */
export const joinHost = async (host: LabHost, token: string): Promise<void> => {
  const env = ['SERFNODE_HOST=1', 'NODE_NAME={host}', `PEER=${token}`]
  await host.docker(
    ...['run', '-d', '--name', HOST_NODE, '--restart', 'unless-stopped', ...SOCKET],
    ...['-v', `${HOST_NODE}:/var/lib/serfnode`, ...env.flatMap((text) => ['-e', text]), IMAGE],
  )
}

/** Deploys the app on the first host, which keeps the database and the node image, and spreads it. */
export const installApp = async (
  [first, ...others]: readonly [LabHost, ...LabHost[]],
  hasStandby: boolean,
): Promise<void> => {
  for (const host of [first, ...others]) await writeRelease(host, FIRST_RELEASE, hasStandby)
  await run(first, 'up', '-f', COMPOSE_FILE)
  const token = await run(first, 'token', '--node', HOST_NODE)
  await Promise.all(others.map((host) => joinHost(host, token)))
  await run(first, 'build', join(import.meta.dirname, WATCHER), '-t', WATCHER)
  const options = ['--name', WATCHER, '--restart', 'always', '-e', `ROLE=${WATCHER}`, ...SOCKET]
  await first.docker('run', '-d', ...options, WATCHER)
  // While that node starts, the engine may take longer to inspect it than a command waits.
  await untilMatch(() => run(first, 'ps'), new RegExp(`^${WATCHER}\\S* +up `, 'm'))
  await untilSettled(first, others.length + 1, 'web')
  await run(first, 'up', '-f', COMPOSE_FILE, MEMBER_SERVICE)
  await run(first, 'rebalance')
}
