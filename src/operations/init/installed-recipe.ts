// A folder of `recipes/` has Serfnode's programs and services, and the files that a project starts with.

import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { CommandError } from '../../lib/command-error.ts'
import { readFileIfExists } from '../../lib/files.ts'
import { findInstalledFolder } from './project-files.ts'

/** What `init` copies, and a build takes from the project instead of the installation. */
export const PROJECT_PATHS = ['compose.yaml', 'settings.yml', 'server.cnf', 'initdb']

export const isProjectFile = (path: string): boolean =>
  PROJECT_PATHS.includes(path.replace(/\/.*/, ''))

/** It has only programs, which `up` runs for a replicated volume. */
export const VOLUME_RECIPE = 'volume'

const findRecipes = (): string => findInstalledFolder('recipes', 'postgres/compose.yaml')

export const findRecipe = async (name: string): Promise<string> => {
  const recipes = findRecipes()
  const entries = await readdir(recipes, { withFileTypes: true })
  const names = entries
    .flatMap((entry) => (entry.isDirectory() && entry.name !== VOLUME_RECIPE ? entry.name : []))
    .sort()
  if (names.includes(name)) return join(recipes, name)
  throw new CommandError('usage', `there is no recipe ${JSON.stringify(name)}`, {
    hint: `the recipes are: ${names.join(', ')}`,
  })
}

/** The folder from which an image is built. */
export const findRecipeBuild = async (name: string): Promise<string> =>
  name === VOLUME_RECIPE ? join(findRecipes(), name) : findRecipe(name)

export const readRecipeServices = (name: string): Promise<string | undefined> =>
  readFileIfExists(join(findRecipes(), name, 'services.yaml'))
