// Runs shell commands with a temporary folder as their root directory. They see this machine's
// programs read-only, and none of its other files, processes or networks. So a script runs with its
// real, absolute paths, and a wrong one can harm nothing.
import { execFile, spawnSync } from 'node:child_process'
import { existsSync, lstatSync, readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { cp, mkdir, mkdtemp, readdir, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { ROOT } from '../../scripts/setup/paths.ts'

export const isRoot = process.getuid?.() === 0
const NAMESPACES = ['--mount', '--net', '--pid', '--fork', '--kill-child']
const UNSHARE = isRoot ? NAMESPACES : ['--map-root-user', ...NAMESPACES]

/** The reason to skip a test, if any. With the variable `CI` it fails instead. */
export const noSandbox = (): string | false =>
  !process.env['CI'] &&
  spawnSync('unshare', [...UNSHARE, 'true']).status !== 0 &&
  'needs root or user namespaces'

/** The mounts exist only in the namespace, so removing the folder never reaches through them. */
const ENTER = `mount --bind -o ro /usr "$0/host/usr"
mount --bind -o ro /etc/alternatives "$0/etc/alternatives" 2>/dev/null || true
mount --bind /dev/null "$0/dev/null"
exec chroot "$0" /bin/sh -ec "$@"`

const FOLDERS = 'host/usr etc/alternatives dev tmp run usr/lib usr/local/bin'.split(' ')

/** What must stay beside a script's subject: a dot file, an empty folder, and a link that leads out. */
export const addNeighbours = (folder: string, ...names: string[]): string =>
  `mkdir -p /outside/empty ${folder}/empty; echo precious >/outside/data; ln -s /outside ${folder}/link
  for name in .hidden ${names.join(' ')}; do echo precious >${folder}/$name; done`

const UNLISTED = ['/host', '/usr', '/dev']

/** The type, mode and content of each path below `folder`. */
const describe = (root: string, folder = ''): [path: string, state: string][] =>
  readdirSync(`${root}${folder}`).flatMap((name) => {
    const [path, real] = [`${folder}/${name}`, `${root}${folder}/${name}`]
    if (UNLISTED.includes(path)) return []
    const stats = lstatSync(real)
    const link = stats.isSymbolicLink() ? readlinkSync(real) : ''
    const state = `${stats.mode} ${stats.isFile() ? readFileSync(real, 'hex') : link}`
    return [[path, state], ...(stats.isDirectory() ? describe(root, path) : [])]
  })

export type Sandbox = Awaited<ReturnType<typeof openSandbox>>

/** It has the image's scripts in /usr/lib/serfnode. */
export const openSandbox = async (t: TestContext) => {
  const root = await mkdtemp(join(tmpdir(), 'sntest-sandbox-'))
  t.after(() => rm(root, { recursive: true, force: true }))
  for (const folder of FOLDERS) await mkdir(join(root, folder), { recursive: true })
  await writeFile(join(root, 'dev/null'), '')
  const libraries = (await readdir('/usr/lib')).filter((name) => name !== 'serfnode')
  for (const path of ['bin', 'sbin', 'lib64', 'share', ...libraries.map((name) => `lib/${name}`)])
    if (existsSync(`/usr/${path}`)) await symlink(`/host/usr/${path}`, join(root, 'usr', path))
  for (const name of ['bin', 'sbin', 'lib', 'lib64']) await symlink(`usr/${name}`, join(root, name))
  const scripts = 'usr/lib/serfnode'
  await cp(join(ROOT, 'image/rootfs', scripts), join(root, scripts), { recursive: true })

  /** Runs `sh -ec SCRIPT sh ARGS...`, and resolves to its output. A rejection has its stderr. */
  const sh = (script: string, ...args: string[]): Promise<string> =>
    new Promise((resolve, reject) => {
      const env = { PATH: '/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', LC_ALL: 'C' }
      const words = [...UNSHARE, 'sh', '-ec', ENTER, root, script, 'sh', ...args]
      execFile(
        'unshare',
        words,
        { env, timeout: 120_000, killSignal: 'SIGKILL' },
        (error, stdout, stderr) =>
          error ? reject(new Error(`exit ${error.code}: ${stderr}`)) : resolve(stdout.trim()),
      ).stdin?.end()
    })
  /** Stands in for a program that needs more than files, such as `ip`. */
  const standIn = (program: string, script = ''): Promise<void> =>
    writeFile(join(root, 'usr/local/bin', program), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
  // A flush of the whole file system takes long on a busy machine.
  await standIn('sync')

  /** All paths that `work` has added (`+`), removed (`-`) or changed (`~`), sorted. */
  const changesOf = async (work: () => Promise<unknown>): Promise<string[]> => {
    const before = new Map(describe(root))
    await work()
    const after = new Map(describe(root))
    return [...new Set([...before.keys(), ...after.keys()])]
      .sort()
      .filter((path) => before.get(path) !== after.get(path))
      .map((path) => `${!before.has(path) ? '+' : after.has(path) ? '~' : '-'}${path}`)
  }
  return { root, sh, standIn, changesOf }
}
