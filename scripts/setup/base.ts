import { mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { readFileIfExists } from '../../src/lib/files.ts'
import type { Arch } from '../../src/operations/base-image/node-runtime.ts'
import { aptInstall, hasApt } from './apt.ts'
import { type DockerCli, imageId } from './docker.ts'
import { SetupError } from './errors.ts'
import { importForeignImage } from './import-image.ts'
import { CACHE } from './paths.ts'
import { run, tryRun } from './run.ts'
import type { ReportProgress, Steps } from './steps.ts'

const DEFAULT_BASE = 'debian:trixie-slim'
const PULL_TIMEOUT_MS = 180_000
// Docker reports a missing registry at once. A network that drops packets should not take much longer.
const FIRST_OUTPUT_TIMEOUT_MS = 20_000

/** Debian and Docker use the same names. */
const debianArch = (arch: Arch): string => (arch === 'x64' ? 'amd64' : arch)

const pull = async (
  docker: DockerCli,
  name: string,
  { arch, note, signal }: { arch: Arch; note: ReportProgress; signal: AbortSignal },
): Promise<string | undefined> => {
  const noOutput = AbortSignal.timeout(FIRST_OUTPUT_TIMEOUT_MS)
  let hasOutput = false
  const abort = new AbortController()
  noOutput.addEventListener('abort', () => {
    if (!hasOutput) abort.abort()
  })
  const args = ['pull', '--platform', `linux/${debianArch(arch)}`, name]
  const options = {
    timeoutMs: PULL_TIMEOUT_MS,
    signal: AbortSignal.any([signal, abort.signal]),
    env: { DOCKER_HOST: `unix://${docker.socket}` },
    onLine: (line: string) => {
      hasOutput = true
      note(line)
    },
  }
  const { code, stderr } = await tryRun('docker', args, options)
  if (code === 0) return undefined
  return hasOutput ? stderr.trim().split('\n').at(-1) : 'no answer in 20 s'
}

type AptMirrors = { main: string | undefined; security: string | undefined }

/** Finds the Debian mirrors in an apt configuration. */
export const parseMirrors = (sources: string): AptMirrors => {
  const uris = sources.match(/https?:\/\/\S+/g) ?? []
  const findBySuffix = (suffix: string) =>
    uris.find((uri) => uri.replace(/\/$/, '').endsWith(suffix))
  return {
    main: findBySuffix('/debian'),
    security: findBySuffix('/debian-security'),
  }
}

const readMirrors = async (): Promise<AptMirrors> => {
  const files = ['/etc/apt/sources.list', '/etc/apt/sources.list.d/debian.sources']
  const texts = await Promise.all(files.map((file) => readFileIfExists(file)))
  const lines = texts.join('\n').split('\n')
  return parseMirrors(lines.filter((line) => !line.trim().startsWith('#')).join('\n'))
}

export type Suite = 'bookworm' | 'trixie' | 'sid'

/** The name of a base image that is built locally instead of pulled. */
export const baseImageName = (suite: Suite): string => `serfnode-base:${suite}`

/** Writes a minimal Debian to `target`, a folder or a tar file. `extra` has more options of mmdebstrap. */
export const bootstrapDebian = async (
  target: string,
  options: { arch: Arch; suite: Suite; extra: string[]; note: ReportProgress; signal: AbortSignal },
): Promise<void> => {
  const { arch, suite, extra, note, signal } = options
  const present = await tryRun('mmdebstrap', ['--version']).catch(() => undefined)
  if (present?.code !== 0) {
    await aptInstall(['mmdebstrap'], { optional: ['debian-archive-keyring'], note, signal })
  }
  await mkdir(CACHE, { recursive: true })
  const { main, security } = await readMirrors()
  const keyring = 'signed-by=/usr/share/keyrings/debian-archive-keyring.gpg'
  const excluded = ['doc', 'locale', 'man'].map((d) => `--dpkgopt=path-exclude=/usr/share/${d}/*`)
  // Debian unstable has no updates or security suite, and a mirror of it may be days old.
  const isRelease = suite !== 'sid'
  const clearAptCache = 'rm -rf "$1"/var/lib/apt/lists/* "$1"/var/cache/apt/*'
  const args = [
    '--variant=minbase',
    `--architectures=${debianArch(arch)}`,
    // Its check needs arch-test and binfmt-support. `ensureEmulator` has done the same.
    ...(arch === process.arch ? [] : ['--skip=check/qemu']),
    ...excluded,
    // The licences stay, as in Debian's slim image. They refer to /usr/share/common-licenses.
    '--dpkgopt=path-include=/usr/share/doc/*/copyright',
    '--aptopt=Acquire::Languages "none"',
    `--customize-hook=${clearAptCache}`,
    ...(isRelease ? [] : ['--aptopt=Acquire::Check-Valid-Until "false"']),
    ...extra,
    suite,
    target,
    // If this machine has no mirror configured, mmdebstrap uses Debian's default.
    ...(main ? [`deb [${keyring}] ${main} ${suite} main`] : []),
    ...(main && isRelease ? [`deb [${keyring}] ${main} ${suite}-updates main`] : []),
    ...(main && security && isRelease
      ? [`deb [${keyring}] ${security} ${suite}-security main`]
      : []),
  ]
  // qemu's default processor has pointer authentication, which is slow to emulate.
  const env = { QEMU_CPU: 'cortex-a72' }
  await run('mmdebstrap', args, { env, timeoutMs: 900_000, onLine: note, signal })
}

/** Builds the image `name` from Debian's archive. `refused` is the reason why it could not be pulled. */
const bootstrap = async (
  docker: DockerCli,
  name: string,
  options: { arch: Arch; suite: Suite; refused: string; note: ReportProgress; signal: AbortSignal },
): Promise<void> => {
  const { arch, suite, refused, note, signal } = options
  if (process.getuid?.() !== 0 || !(await hasApt())) {
    throw new SetupError('no_base', withBootstrapHint(refused))
  }
  const tar = join(CACHE, `base-${suite}-${arch}.tar`)
  const debian = debianArch(arch)
  await bootstrapDebian(tar, { arch, suite, extra: [], note, signal })
  if (arch === process.arch) {
    await docker(
      ['import', '--platform', `linux/${debian}`, '--change', 'CMD ["bash"]', tar, name],
      {
        timeoutMs: 300_000,
        signal,
      },
    )
  } else await importForeignImage(docker, { tar, name, architecture: debian }, signal)
  await rm(tar)
}

const withBootstrapHint = (reason: string): string => {
  if (process.getuid?.() !== 0) return `${reason}; to build it from Debian's archive, run as root`
  return `${reason}; building it from Debian's archive needs a Debian or Ubuntu machine`
}

/**
 * Ensures the Debian image that `serfnode` is built from, and returns its name: SERFNODE_BASE, or Debian's
 * image from the registry, or without a registry one built from Debian's archive.
 */
export const ensureBase = async (
  { docker, arch, steps }: { docker: DockerCli; arch: Arch; steps: Steps },
  signal: AbortSignal,
): Promise<string> => {
  const configured = process.env['SERFNODE_BASE']
  const suffix = arch === 'arm64' && process.arch !== 'arm64' ? '-arm64' : ''
  const localName = `${baseImageName('trixie')}${suffix}`
  for (const name of configured
    ? [configured]
    : suffix === ''
      ? [DEFAULT_BASE, localName]
      : [localName]) {
    if ((await imageId(docker, name)) !== undefined) {
      steps.print(`ok   base image ${name}, already present`)
      return name
    }
  }
  const name = configured ?? DEFAULT_BASE
  return steps.step('base image', async (note) => {
    const refused = await pull(docker, name, { arch, note, signal })
    signal.throwIfAborted()
    if (refused === undefined) {
      steps.print(`     base image ${name}: pulled`)
      // The original tag is reserved for this machine's architecture.
      if (suffix !== '') await docker(['tag', name, localName])
      if (suffix !== '') await docker(['rmi', name])
      return suffix === '' ? name : localName
    }
    if (configured) throw new SetupError('no_base', `pull SERFNODE_BASE ${configured}: ${refused}`)
    const pullFailure = `pull ${name}: ${refused}`
    await bootstrap(docker, localName, {
      arch,
      suite: 'trixie',
      refused: pullFailure,
      note,
      signal,
    })
    steps.print(
      `     base image ${localName}: built from Debian's archive (no registry: ${refused})`,
    )
    return localName
  })
}

/** Ensures another Debian release, for the engines that tests run in containers. */
export const ensureDebian = async (
  suite: Suite,
  { docker, arch, steps }: { docker: DockerCli; arch: Arch; steps: Steps },
  signal: AbortSignal,
): Promise<void> => {
  const name = baseImageName(suite)
  if ((await imageId(docker, name)) !== undefined) return
  const debian = `debian:${suite}-slim`
  await steps.step(`Debian ${suite}`, async (note) => {
    const reason = await pull(docker, debian, { arch, note, signal })
    signal.throwIfAborted()
    if (reason === undefined) await docker(['tag', debian, name])
    else {
      const refused = `pull ${debian}: ${reason}`
      await bootstrap(docker, name, { arch, suite, refused, note, signal })
    }
  })
}
