// An engine whose volumes are local folders, and whose helpers run the real scripts as local processes.
import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync } from 'node:fs'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { PassThrough, Readable } from 'node:stream'
import type { TestContext } from 'node:test'
import { promisify } from 'node:util'
import { ROOT } from '../../../scripts/setup/paths.ts'
import type { ExecApi } from '../../../src/drivers/docker/api/exec.ts'
import { createOwnPauses } from '../../../src/runtime/volumes/copies/own-pauses.ts'
import type { SentCopies } from '../../../src/runtime/volumes/copies/sent-copies.ts'
import { DESCRIBE } from '../../image/stage-fixture.ts'
import { createStockedEngine } from '../stocked-engine.ts'

export const ID = '20270115-020011-ab12'
const SCRIPTS = 'image/rootfs/usr/lib/serfnode/volume'
const exec = promisify(execFile)

/** The kernel adds the reads of a process to those of its parent. */
const COUNT_READS = '"$@"; code=$?; grep rchar /proc/$$/io >>"$0"; exit $code'

/** h1 has the volume `data`. With `commit`, h2 has the scripts of that version. */
export const openFolderEngines = async (t: TestContext, commit?: string) => {
  // Not in /tmp, which may be a tmpfs.
  await mkdir(join(ROOT, '.cache'), { recursive: true })
  const root = await mkdtemp(join(ROOT, '.cache/engines-'))
  t.after(() => rm(root, { recursive: true, maxRetries: 5 }))
  const [h1, h2] = [await openEngine(root, 'h1'), await openEngine(root, 'h2', commit)]
  await h1.docker.createVolume('data')
  return { h1, h2 }
}

/** The volumes of both hosts are in `root`, because rsync passes paths from one host to the other. */
const openEngine = async (root: string, name: string, commit?: string) => {
  const [bin, reads] = [join(root, name, 'bin'), join(root, name, 'reads')]
  await mkdir(bin, { recursive: true })
  await writeFile(reads, '')
  if (commit)
    await exec('sh', ['-c', `git archive ${commit} ${SCRIPTS} | tar -xC "$0"`, root], { cwd: ROOT })
  const path = `${bin}:${dirname(process.execPath)}:${process.env.PATH}`

  /** Puts a script in front of a program, which it finds as `$real`. */
  const wrap = async (program: string, script: string): Promise<void> => {
    const real = `real=$(PATH='${process.env.PATH}'; command -v ${program})`
    await writeFile(join(bin, program), `#!/bin/bash\n${real}\n${script}`, { mode: 0o755 })
  }
  // A flush of the whole file system takes long on a busy machine.
  await wrap('sync', '[[ ! -e $2/mapped ]] || "$real" "$2/mapped"')
  // As if all writes so far were older than the margins for timestamps.
  await wrap('date', 'echo $(($("$real" +%s) + 31))')
  await wrap('touch', '[[ $2 = *ago ]] || exec "$real" "$@"; "$real" "$3"; sleep 0.02')

  const hooks = { beforeStep: async (_: string): Promise<unknown> => undefined }
  const execStream: ExecApi['execStream'] = async (id, { cmd, stdin, signal }) => {
    await hooks.beforeStep(cmd.slice(1).join(' '))
    const words = cmd.map((word) =>
      word
        .replace(/(^|=)(\/(volumes|stages)\/)/, `$1${root}$2`)
        .replace('/usr/lib/serfnode/volume', join(commit ? root : ROOT, SCRIPTS)),
    )
    const env = { PATH: path, TMPDIR: join(root, name, id) }
    mkdirSync(env.TMPDIR, { recursive: true })
    const child = spawn('bash', ['--norc', '-c', COUNT_READS, reads, ...words], { env })
    const closed = once(child, 'close')
    const output = new PassThrough({ objectMode: true })
    for (const stream of ['stdout', 'stderr'] as const)
      child[stream].on('data', (data) => output.write({ stream, data }))
    child.stdin.on('error', () => {})
    if (stdin instanceof Readable) stdin.pipe(child.stdin)
    else child.stdin.end()
    const cutOff = () => child.stdin.destroy()
    signal?.addEventListener('abort', cutOff)
    void closed.then(() => {
      signal?.removeEventListener('abort', cutOff)
      output.end()
    })
    return { output, exitCode: async () => (await closed)[0] }
  }

  const stocked = createStockedEngine()
  const folder = (volume: string): string => join(root, 'volumes', volume)
  const createVolume: typeof stocked.docker.createVolume = async (volume, options) => {
    await mkdir(folder(volume ?? ''), { recursive: true })
    return stocked.docker.createVolume(volume, options)
  }
  const sh = async (script: string, cwd = folder('data')): Promise<string> =>
    (await exec('bash', ['--norc', '-ec', script], { cwd })).stdout
  return {
    name,
    image: 'serfnode',
    docker: { ...stocked.docker, execStream, createVolume },
    socket: '',
    pauses: createOwnPauses(),
    sentCopies: new Map() as SentCopies,
    root,
    hooks,
    folder,
    wrap,
    sh,
    /** By all steps so far, including programs, libraries and pipes. */
    readBytes: (): number =>
      (readFileSync(reads, 'utf8').match(/\d+/g) ?? []).reduce((sum, each) => sum + +each, 0),
    /** Compares a folder with the volume `data`. */
    assertCopied: async (copy: string): Promise<void> => {
      assert.equal(await sh(DESCRIBE, copy), await sh(DESCRIBE))
      assert.equal(await sh(`rsync -naiHAX . '${copy}'; rsync -naiHAX '${copy}/' .`), '')
    },
  }
}
