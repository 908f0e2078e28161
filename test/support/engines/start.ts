import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { baseImageName } from '../../../scripts/setup/base.ts'
import { docker, TEST_LABEL, TEST_PREFIX, tryDocker } from '../docker.ts'
import { eventually } from '../eventually.ts'
import { BASE, IMAGE } from '../images.ts'
import { buildTools } from '../tools-image.ts'
import { ENGINES, type EngineKind, type EngineName } from './engines.ts'

/** What an engine needs of `--privileged`, which asks for more than some machines have to give. */
const RIGHTS = [
  ...['SYS_ADMIN', 'NET_ADMIN', 'SYS_PTRACE', 'DAC_READ_SEARCH', 'IPC_LOCK'].flatMap((right) => [
    '--cap-add',
    right,
  ]),
  ...['seccomp', 'apparmor', 'systempaths'].flatMap((what) => [
    '--security-opt',
    `${what}=unconfined`,
  ]),
  '--device-cgroup-rule',
  'a *:* rwm',
  '--cgroupns',
  'host',
  '-v',
  '/sys/fs/cgroup:/sys/fs/cgroup',
]

/** Nodes find the socket at its usual place. The shell stays, since somebody must reap what engines leave. */
const BOTH_PLACES = 'ln -s "$0" /run/docker.sock; "$@" & wait'

export type OtherEngine = {
  /** For DOCKER_HOST. */
  host: string
  version: string
  /** Files in it are at the same place for the engine: what tests mount. */
  folder: string
  close(): Promise<void>
}

/** The Debian that the engine's image is made of; that of `trixie` is there, `npm run engines` makes others. */
const baseOf = ({ suite }: Pick<EngineKind, 'suite'>): string =>
  suite === 'trixie' ? BASE : baseImageName(suite)

const buildEngine = async (name: EngineName): Promise<string> => {
  const kind = ENGINES[name]
  const image = `serfnode-test-engine:${name}`
  const args = { BASE: baseOf(kind), PACKAGES: kind.packages.join(' ') }
  await buildTools(image, import.meta.dirname, args)
  return image
}

/** Starts the engine with the images that tests need; it ends with its container. */
export const startOtherEngine = async (name: EngineName): Promise<OtherEngine> => {
  const image = await buildEngine(name)
  const folder = mkdtempSync(join(tmpdir(), `${TEST_PREFIX}engine-`))
  const socket = join(folder, 'docker.sock')
  const host = `unix://${socket}`
  const container = `${TEST_PREFIX}engine-${name}`
  const close = async (): Promise<void> => {
    await tryDocker(['rm', '-fv', container])
    rmSync(folder, { recursive: true, force: true })
  }
  try {
    await tryDocker(['rm', '-fv', container])
    await docker(
      'run',
      '-d',
      '--name',
      container,
      '--label',
      `${TEST_LABEL}=${container}`,
      ...RIGHTS,
      // What an engine keeps cannot be in an overlay.
      '-v',
      '/var/lib/docker',
      '-v',
      '/var/lib/containers',
      '-v',
      `${folder}:${folder}`,
      image,
      'sh',
      '-c',
      BOTH_PLACES,
      socket,
      ...ENGINES[name].serve(socket),
    )
    const version = await eventually(() =>
      docker('-H', host, 'version', '--format', '{{.Server.Version}}'),
    ).catch(async (cause) => {
      const { stdout, stderr } = await tryDocker(['logs', '--tail', '20', container])
      throw new Error(`start the engine ${name}:\n${stdout}${stderr}`, { cause })
    })
    const images = join(folder, 'images.tar')
    await docker('save', '-o', images, IMAGE, BASE)
    await docker('-H', host, 'load', '-i', images)
    rmSync(images)
    return { host, version, folder, close }
  } catch (error) {
    await close()
    throw error
  }
}
