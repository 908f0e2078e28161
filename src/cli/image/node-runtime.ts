import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, readFile, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { CliError } from '../cli-error.ts'

const PACK_MS = 600_000
const UNPACK_MS = 120_000

/** What an image is made for, as Node.js calls it. */
export type Arch = 'x64' | 'arm64'

/** That of this machine. */
export const LOCAL_ARCH: Arch = process.arch === 'arm64' ? 'arm64' : 'x64'

type Pin = { version: string; integrity: Record<Arch, string> }

/** Which Node runs in the image, and the hash its package must have; `root` has the folder `image`. */
export const readNodePin = async (root: string): Promise<Pin> =>
  JSON.parse(await readFile(join(root, 'image/node.json'), 'utf8'))

/** Whether `bytes` have the hash that npm calls integrity (`sha512-` and base64). */
export const hasIntegrity = (bytes: Uint8Array, integrity: string): boolean =>
  `sha512-${createHash('sha512').update(bytes).digest('base64')}` === integrity

const run = async (
  program: string,
  args: string[],
  options: { timeout: number; signal: AbortSignal },
): Promise<void> => {
  try {
    await promisify(execFile)(program, args, { ...options, maxBuffer: 16 * 1024 * 1024 })
  } catch (cause) {
    options.signal.throwIfAborted()
    const { stderr = '', message } = cause as Error & { stderr?: string }
    const said = stderr.trimEnd().split('\n').slice(-5).join('\n') || message
    throw new CliError('failed', `${program} ${args[0]}: ${said}`, { cause })
  }
}

/**
 * Fetches the official Node binary from its npm package on this machine, where npm is set up for the
 * network, and returns its path. What is in `folder` from before is used again.
 */
export const fetchNodeRuntime = async (
  { root, folder, arch }: { root: string; folder: string; arch: Arch },
  { note, signal }: { note: (text: string) => void; signal: AbortSignal },
): Promise<string> => {
  const { version, integrity } = await readNodePin(root)
  const own = join(folder, `node-${version}-${arch}`)
  const binary = join(own, 'bin/node')
  if (existsSync(binary)) return binary

  await mkdir(folder, { recursive: true })
  const name = `node-linux-${arch}`
  const archive = join(folder, `${name}-${version}.tgz`)
  note(`npm pack ${name}@${version} (50 MB)`)
  const args = ['pack', `${name}@${version}`, '--pack-destination', folder, '--silent']
  await run('npm', args, { timeout: PACK_MS, signal })
  if (!hasIntegrity(await readFile(archive), integrity[arch])) {
    await rm(archive)
    throw new CliError('failed', `fetch ${name}@${version}: its hash is not the expected one`, {
      hint: 'try again; if it fails again, the registry that npm uses serves a different package',
    })
  }
  note('unpacking Node.js')
  const beside = `${own}.new`
  await rm(beside, { recursive: true, force: true })
  await mkdir(beside)
  const inside = ['--strip-components=1', 'package/bin/node']
  await run('tar', ['-xzf', archive, '-C', beside, ...inside], { timeout: UNPACK_MS, signal })
  await rename(beside, own)
  await rm(archive)
  return binary
}
