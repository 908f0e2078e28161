import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { baseImageName } from '../../../scripts/setup/base.ts'
import { docker, TEST_LABEL, TEST_PREFIX, tryDocker } from '../docker.ts'
import { eventually } from '../eventually.ts'
import { BASE, IMAGE } from '../images.ts'
import { buildTools } from '../tools-image.ts'
import { ENGINES, type EngineKind, type EngineName } from './engines.ts'

/** The part of `--privileged` that an engine needs. Some machines cannot grant all of it. */
const PRIVILEGES = [
  ...['SYS_ADMIN', 'NET_ADMIN', 'SYS_PTRACE', 'DAC_READ_SEARCH', 'IPC_LOCK'].flatMap(
    (capability) => ['--cap-add', capability],
  ),
  ...['apparmor', 'systempaths'].flatMap((option) => ['--security-opt', `${option}=unconfined`]),
  '--device-cgroup-rule',
  'a *:* rwm',
  '--cgroupns',
  'host',
  '-v',
  '/sys/fs/cgroup:/sys/fs/cgroup',
]

/** Nodes expect the socket at its default path. The shell stays to reap the engine's orphans. */
const LINK_SOCKET_AND_RUN = 'ln -s "$0" /run/docker.sock; "$@" & wait'

export type OtherEngine = {
  /** For DOCKER_HOST. */
  host: string
  version: string
  /** Where this machine reaches the ports that it publishes. */
  address: string
  /** Has the same path inside the engine's container, so tests can mount files from it. */
  folder: string
  close(): Promise<void>
}

/** The base of the engine's image. That of `trixie` always exists; `npm run engines` builds the others. */
const baseImage = ({ suite }: Pick<EngineKind, 'suite'>): string =>
  suite === 'trixie' ? BASE : baseImageName(suite)

const buildEngine = async (name: EngineName): Promise<string> => {
  const kind = ENGINES[name]
  const image = `serfnode-test-engine:${name}`
  const args = { BASE: baseImage(kind), PACKAGES: kind.packages.join(' ') }
  await buildTools(image, import.meta.dirname, args)
  return image
}

const copyImages = async (images: readonly string[], host: string, archive: string) => {
  await docker('save', '-o', archive, ...images)
  await docker('-H', host, 'load', '-i', archive)
  // `up` knows the image by this name, whatever SERFNODE_IMAGE says.
  if (IMAGE !== 'serfnode' && images.includes(IMAGE))
    await docker('-H', host, 'tag', IMAGE, 'serfnode')
  rmSync(archive)
}

type OtherEngineOptions = {
  images?: readonly string[]
  /** Docker's daemon.json. */
  daemonConfig?: object
}

/** Starts the engine in a container and loads the images that tests need. */
export const startOtherEngine = async (
  name: EngineName,
  { images = [IMAGE, BASE], daemonConfig = {} }: OtherEngineOptions = {},
): Promise<OtherEngine> => {
  const image = await buildEngine(name)
  const { seccomp }: EngineKind = ENGINES[name]
  const folder = mkdtempSync(join(tmpdir(), `${TEST_PREFIX}engine-`))
  const socket = join(folder, 'docker.sock')
  const host = `unix://${socket}`
  const container = basename(folder)
  const close = async (): Promise<void> => {
    await tryDocker(['rm', '-fv', container])
    rmSync(folder, { recursive: true, force: true })
  }
  try {
    const config = join(folder, 'daemon.json')
    writeFileSync(config, JSON.stringify(daemonConfig))
    await docker(
      'run',
      '-d',
      '--name',
      container,
      '--label',
      `${TEST_LABEL}=${container}`,
      ...PRIVILEGES,
      '--security-opt',
      `seccomp=${seccomp ? join(import.meta.dirname, seccomp) : 'unconfined'}`,
      // The engine's data cannot be on an overlay file system.
      '-v',
      '/var/lib/docker',
      '-v',
      '/var/lib/containers',
      '-v',
      `${folder}:${folder}`,
      '-v',
      `${config}:/etc/docker/daemon.json:ro`,
      image,
      'sh',
      '-c',
      LINK_SOCKET_AND_RUN,
      socket,
      ...ENGINES[name].serve(socket),
    )
    const version = await eventually(() =>
      docker('-H', host, 'version', '--format', '{{.Server.Version}}'),
    ).catch(async (cause) => {
      const { stdout, stderr } = await tryDocker(['logs', '--tail', '20', container])
      throw new Error(`start the engine ${name}:\n${stdout}${stderr}`, { cause })
    })
    if (images.length > 0) await copyImages(images, host, join(folder, 'images.tar'))
    const address = await docker('inspect', '-f', '{{.NetworkSettings.IPAddress}}', container)
    return { host, version, address, folder, close }
  } catch (error) {
    await close()
    throw error
  }
}
