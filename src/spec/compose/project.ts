// Reads a Compose project into the canonical form that `docker compose config` prints: loads and
// merges the files, normalizes each service, applies profiles and checks references.

import { basename, dirname, resolve } from 'node:path'
import type { Diagnostics } from '../yaml/config-error.ts'
import { asString, type KeyPath } from './compose-value.ts'
import type { VariableLookup } from './interpolate.ts'
import type { ComposeLoadOptions } from './load-file.ts'
import { loadFiles } from './load-files.ts'
import type { ComposeProject, ComposeVariables } from './model.ts'
import { type LocationMap, locationKey } from './parse-documents.ts'
import { assembleProject, type ParseContext, parseServices } from './parse-project.ts'
import { resolveServiceEnvironment } from './service-environment.ts'

type ComposeProjectOptions = {
  files: readonly string[]
  /** The project name. Defaults to `name:` in the file, then to the name of its directory. */
  name?: string
  profiles: readonly string[]
  lookup: VariableLookup
  readFile: ComposeLoadOptions['readFile']
  home: string
  diagnostics: Diagnostics
}

export type { ComposeProject }

/** Reads the files of a project as Compose does, and reports problems to `diagnostics`. */
export const readComposeProject = async (
  options: ComposeProjectOptions,
): Promise<ComposeProject> => {
  const { files, lookup, readFile, diagnostics, home } = options
  const { tree, locations } = await loadFiles(files, { lookup, readFile, diagnostics })
  const folder = dirname(files[0] ?? '.')
  const report = createReporter(locations, diagnostics, files[0] ?? '')
  const context: ParseContext = {
    // An absolute path is kept exactly as written.
    resolve: (path) =>
      /^(?:\/|[a-z]:)/i.test(path) ? path : resolve(folder, path.replace(/^~(?=\/|$)/, home)),
    lookup,
    report,
  }
  const name = options.name ?? (asString(tree['name']) || normalizeProjectName(basename(folder)))
  const all = parseServices(tree, context)
  for (const [key, service] of Object.entries(all)) {
    const path = ['services', key]
    const environment = await resolveServiceEnvironment(service, path, { ...options, context })
    const { env_file: _, environment: __, ...rest } = service
    all[key] = { ...rest, ...(environment && { environment: environment as ComposeVariables }) }
  }
  const enabled = filterByProfiles(all, options.profiles)
  return assembleProject(tree, { name, enabled, all }, context)
}

/** Reports a problem at the nearest ancestor of its path whose location is known. */
const createReporter =
  (locations: LocationMap, { problem }: Diagnostics, file: string) =>
  (path: KeyPath, message: string): undefined => {
    for (let depth = path.length; depth > 0; depth--) {
      const location = locations.get(locationKey(path.slice(0, depth)))
      if (location) return void problem({ ...location, message: `${path.join('.')}: ${message}` })
    }
    problem({ file, message: `${path.join('.')}: ${message}` })
  }

/** Derives a project name from a directory name, as Compose does. */
const normalizeProjectName = (folder: string): string =>
  folder
    .toLowerCase()
    .replace(/[^-_a-z0-9]/g, '')
    .replace(/^[-_]+/, '')

const filterByProfiles = (
  services: ComposeProject['services'],
  active: readonly string[],
): ComposeProject['services'] =>
  Object.fromEntries(
    Object.entries(services).filter(
      ([, { profiles = [] }]) =>
        profiles.length === 0 ||
        active.includes('*') ||
        profiles.some((profile) => active.includes(profile)),
    ),
  )
