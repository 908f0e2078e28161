// Runs the steps of the script `copy` on two local folders.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { promisify } from 'node:util'
import { ROOT } from '../../scripts/setup/paths.ts'

const COPY = join(ROOT, 'image/rootfs/usr/lib/serfnode/volume/copy')

export const DESCRIBE = `find . -type d -printf '%p %m %U:%G %T@\\n' -o -printf '%p %y %m %U:%G %T@ %s %n %l\\n' | sort
  find . -type f -exec md5sum {} + | sort`

export const openStage = async (t: TestContext) => {
  // Not in /tmp: a tmpfs does not note writes through mmap.
  await mkdir(join(ROOT, '.cache'), { recursive: true })
  const root = await mkdtemp(join(ROOT, '.cache/stage-'))
  t.after(() => rm(root, { recursive: true }))
  const [source, stage, bin] = [join(root, 'source'), join(root, 'stage'), join(root, 'bin')]
  for (const folder of [source, stage, bin]) await mkdir(folder)
  const env = { ...process.env, TMPDIR: root, PATH: `${bin}:${process.env.PATH}`, LC_ALL: 'C' }
  const exec = async (file: string, args: string[], cwd = source): Promise<string> =>
    (await promisify(execFile)(file, args, { cwd, env })).stdout
  // With a socket as its input, bash would read ~/.bashrc, which may change PATH.
  const sh = (script: string, cwd?: string) => exec('bash', ['--norc', '-ec', script], cwd)
  /** Puts a script in front of a program, which it finds as `$real`. */
  const wrap = async (program: string, script: string): Promise<void> => {
    const real = `real=$(PATH='${process.env.PATH}'; command -v ${program})`
    await writeFile(join(bin, program), `#!/bin/bash\n${real}\n${script}`, { mode: 0o755 })
  }
  // A flush of the whole file system takes long on a busy machine.
  await wrap('sync', '[[ ! -e $2/mapped ]] || "$real" "$2/mapped"')
  return {
    source,
    stage,
    sh,
    wrap,
    copy: (...args: string[]) => exec(COPY, args),
    /** Writes beyond that many KB of a file fail. */
    copyWithin: (limitKb: number, ...args: string[]) =>
      exec('bash', ['-c', `trap '' XFSZ; ulimit -f ${limitKb}; "$@"`, '-', COPY, ...args]),
    /** Runs `send` against `receive` through a command, and resolves to their exit codes. */
    transfer: (mode: string, filter: string) =>
      sh(`cd ..; rm -f back; mkfifo back; set +e
        '${COPY}' send ${mode} '${source}' '${stage}' <back | ${filter} | '${COPY}' receive >back; echo \${PIPESTATUS[0]} \${PIPESTATUS[2]}`),
    step: (name: string, ...args: string[]) => exec(COPY, [name, source, stage, ...args]),
    /** As if all writes so far were older than the margin of the mark. */
    age: () =>
      sh('cd ..; touch mark-source; until touch tick; [ tick -nt mark-source ]; do :; done'),
    assertEqual: async (): Promise<void> => {
      assert.equal(await sh(DESCRIBE, stage), await sh(DESCRIBE))
      // For extended attributes, and which names are links to each other.
      assert.equal(await sh('rsync -naiHAX . ../stage; rsync -naiHAX ../stage/ .'), '')
    },
  }
}
