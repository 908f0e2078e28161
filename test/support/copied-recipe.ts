import { execFile } from 'node:child_process'
import { mkdir } from 'node:fs/promises'
import { promisify } from 'node:util'
import { ROOT } from '../../scripts/setup/paths.ts'

/** 1.18.0, the last version whose `init` copied a whole recipe. */
const COMMIT = 'b9f5b5ff'

/** Writes the folder `name` into `project`, as that version did. */
export const writeCopiedRecipe = async (name: string, project: string): Promise<void> => {
  await mkdir(project, { recursive: true })
  const extract = `git archive ${COMMIT}:recipes "$1" | tar -x -C "$0"`
  await promisify(execFile)('bash', ['-o', 'pipefail', '-ec', extract, project, name], {
    cwd: ROOT,
    timeout: 60_000,
  })
}
