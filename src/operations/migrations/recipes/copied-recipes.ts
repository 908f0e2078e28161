// Up to 1.18.0. `init` copied a recipe's programs into the project, where no fix reaches them.

import { existsSync } from 'node:fs'
import { join, relative } from 'node:path'
import { shellQuote } from '../../../lib/strings.ts'
import { recipeOf } from '../../../spec/compose/load/load-context.ts'
import type { LoadedProject } from '../../../spec/compose/load/open-project.ts'
import { type UpVerdict, warning } from '../../up/guards/verdict.ts'

const MAIN_PROGRAMS = { postgres: 'db/start-db', mariadb: 'bin/db-member' }

export const findCopiedRecipe = (folder: string): string | undefined =>
  Object.entries(MAIN_PROGRAMS).find(([, program]) => existsSync(join(folder, program)))?.[0]

export const warnOfCopiedRecipes = ({ services }: LoadedProject, cwd: string): UpVerdict[] => {
  const folders = Object.values(services).flatMap(({ build }) =>
    build && !recipeOf(build.dockerfile) ? build.context : [],
  )
  return [...new Set(folders)].flatMap((folder) => {
    const recipe = findCopiedRecipe(folder)
    if (recipe === undefined) return []
    const path = relative(cwd, folder) || '.'
    const command = `serfnode init --recipe ${recipe}${path === recipe ? '' : ` ${shellQuote(path)}`}`
    return warning(`${path} has its own copy of the recipe, which gets no fixes`, [
      { text: 'convert it', command, is_local: true },
    ])
  })
}
