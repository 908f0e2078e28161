import { realpath } from 'node:fs/promises'
import { resolve } from 'node:path'
import type { OperationContext } from '../context.ts'

/** The current folder as the shell has it, with its symlinks. Compose starts from that. */
export const findShellFolder = async ({
  cwd,
  env: { PWD = cwd },
}: Pick<OperationContext, 'cwd' | 'env'>): Promise<string> => {
  const folder = resolve(cwd, PWD)
  if (folder === cwd) return cwd
  // A program that changes its folder passes on a PWD that is out of date.
  return (await realpath(folder).catch(() => undefined)) === cwd ? folder : cwd
}
