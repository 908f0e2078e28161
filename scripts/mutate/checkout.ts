import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { SetupError } from '../setup/errors.ts'

/** The working tree in `folder`, or one of its commits, by its full hash. */
export type Checkout = { folder: string; commit?: string }

const run = (cwd: string, command: string, ...args: string[]): string =>
  execFileSync(command, args, { cwd, encoding: 'utf8', timeout: 120_000, stdio: 'pipe' })

const listFiles = (folder: string, command: string, ...args: string[]): string[] =>
  run(folder, 'git', command, '-z', ...args)
    .split('\0')
    .filter(Boolean)

export const resolveCommit = (folder: string, ref: string): string => {
  try {
    return run(folder, 'git', 'rev-parse', '--verify', `${ref}^{commit}`).trim()
  } catch {
    throw new SetupError('bad_usage', `${ref} is no commit: see git log`)
  }
}

/** Also files that git does not track yet. What only the branch `ref` has changed does not count. */
export const listChangedFiles = ({ folder, commit }: Checkout, ref: string): string[] => {
  const base = run(folder, 'git', 'merge-base', resolveCommit(folder, ref), commit ?? 'HEAD').trim()
  if (commit) return listFiles(folder, 'diff', '--name-only', base, commit)
  return [
    ...listFiles(folder, 'diff', '--name-only', base),
    ...listFiles(folder, 'ls-files', '--others', '--exclude-standard'),
  ]
}

/** A run uses a copy, so that edits do not affect it. */
export const copyCheckout = ({ folder, commit }: Checkout, copy: string): void => {
  if (commit === undefined) {
    const files = listFiles(folder, 'ls-files', '--cached', '--others', '--exclude-standard')
    for (const file of files.filter((path) => existsSync(join(folder, path)))) {
      cpSync(join(folder, file), join(copy, file))
    }
  } else {
    const archive = join(copy, 'checkout.tar')
    run(folder, 'git', 'archive', '--output', archive, commit)
    run(folder, 'tar', '-xf', archive, '-C', copy)
    rmSync(archive)
  }
  symlinkSync(join(folder, 'node_modules'), join(copy, 'node_modules'))
  // Some tests read the files of released commits. The copy borrows the objects, and cannot change them.
  const objects = resolve(folder, run(folder, 'git', 'rev-parse', '--git-path', 'objects').trim())
  run(copy, 'git', 'init')
  writeFileSync(join(copy, '.git/objects/info/alternates'), `${objects}\n`)
}
