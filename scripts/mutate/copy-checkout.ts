import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT } from '../setup/paths.ts'

const run = (command: string, ...args: string[]): string =>
  execFileSync(command, args, { cwd: ROOT, encoding: 'utf8', timeout: 120_000 })

/** Copies the working tree, or a commit, so that edits during a run do not affect it. */
export const copyCheckout = (folder: string, commit?: string): void => {
  if (commit === undefined) {
    const files = run('git', 'ls-files', '-z', '--cached', '--others', '--exclude-standard')
    for (const file of files.split('\0').filter((path) => path && existsSync(join(ROOT, path)))) {
      cpSync(join(ROOT, file), join(folder, file))
    }
  } else {
    const archive = join(folder, 'checkout.tar')
    run('git', 'archive', '--output', archive, commit)
    run('tar', '-xf', archive, '-C', folder)
    rmSync(archive)
  }
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'))
}
