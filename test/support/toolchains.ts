// Releases of Node.js and npm, from npm's registry. Each is fetched once into .cache/toolchains.
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, rename, rm, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { CACHE } from '../../scripts/setup/paths.ts'
import { run } from '../../scripts/setup/run.ts'
import { LOCAL_ARCH } from '../../src/operations/base-image/node-runtime.ts'

const TOOLCHAINS = join(CACHE, 'toolchains')
const timeoutMs = 300_000

const unpack = async (name: string, version: string, part: string): Promise<string> => {
  const target = join(TOOLCHAINS, `${name}-${version}`)
  if (existsSync(target)) return target
  await mkdir(TOOLCHAINS, { recursive: true })
  const cwd = await mkdtemp(`${target}.`)
  try {
    const file = await run('npm', ['pack', '--silent', '--global', `${name}@${version}`], {
      cwd,
      timeoutMs,
    })
    await run('tar', ['-xzf', file.trim(), part], { cwd, timeoutMs })
    await rename(join(cwd, 'package'), target)
  } finally {
    await rm(cwd, { recursive: true })
  }
  return target
}

/** The path of the binary. `version` is anything that npm understands, such as `22` or `latest`. */
export const fetchNode = async (version: string): Promise<string> =>
  join(await unpack(`node-linux-${LOCAL_ARCH}`, version, 'package/bin/node'), 'bin/node')

/** Creates the folder `bin` with `node`, `npm` and `npx` of these versions. */
export const linkToolchain = async (bin: string, node: string, npm: string): Promise<void> => {
  await mkdir(bin, { recursive: true })
  await symlink(await fetchNode(node), join(bin, 'node'))
  const folder = await unpack('npm', npm, 'package')
  for (const name of ['npm', 'npx'])
    await symlink(join(folder, `bin/${name}-cli.js`), join(bin, name))
}
