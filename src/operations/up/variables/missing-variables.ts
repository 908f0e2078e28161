// Keeps a checkout without its `.env` from deploying empty passwords unnoticed.

import type { HostClient } from '../../../connect/api/host-client.ts'
import { CommandError } from '../../../lib/command-error.ts'
import type { LoadedProject } from '../../../spec/compose/load/open-project.ts'
import { MISSING_VARIABLES } from '../../../spec/settings/host-settings.ts'
import { formatProblem } from '../../../spec/yaml/config-error.ts'
import type { UpPreview } from '../observe/read-preview.ts'
import type { UpRequest } from '../observe/request.ts'
import { type Question, type UpVerdict, warning } from '../plan/verdict.ts'
import {
  findAlertSources,
  findDnsSources,
  findMissing,
  findServiceSources,
  type MissingVariable,
  mayMissVariables,
} from './variable-sources.ts'

export type VariableFacts = {
  /** They had a value in the deployed release. Each is named once. */
  missing: readonly MissingVariable[]
  /** The cluster's setting refuses them unless a user agrees. */
  isRefusing: boolean
}

/** The node is asked only if a variable can be missing. */
export const observeVariables = async (
  { project, selected }: UpRequest,
  client: HostClient,
  readStored: () => Promise<UpPreview | undefined>,
): Promise<VariableFacts> => {
  const missing = await findMissingVariables(project, selected, readStored)
  const settings = missing.length > 0 ? (await client.get('/v1/settings')).settings : {}
  return { missing, isRefusing: settings[MISSING_VARIABLES] === 'refuse' }
}

const findMissingVariables = async (
  project: LoadedProject,
  selected: readonly string[],
  readStored: () => Promise<UpPreview | undefined>,
): Promise<MissingVariable[]> => {
  // In a dry run, each variable of the command would seem lost.
  if (project.source.skippedEnvCommand) return []
  const services = new Map(selected.map((name) => [name, findServiceSources(project, name)]))
  const projectWide = [findAlertSources(project), findDnsSources(project)]
  if (services.size === 0 || ![...services.values(), ...projectWide].some(mayMissVariables))
    return []
  const { deployed } = (await readStored()) ?? {}
  const namesOf = (owner?: string) =>
    deployed?.variables.flatMap(({ service, names }) => (service === owner ? names : []))
  // A service that is new, or renamed, needs what the others have.
  const all = deployed?.variables.flatMap(({ names }) => names)
  const isDeployed = (name: string) => deployed?.services.some((each) => each.name === name)
  const missing = [
    ...[...services].flatMap(([name, sources]) =>
      findMissing(sources, isDeployed(name) ? namesOf(name) : all),
    ),
    ...projectWide.flatMap((sources) => findMissing(sources, namesOf())),
  ].sort((a, b) => Number(!b.is_set_empty) - Number(!a.is_set_empty))
  return missing.filter((each) => each === missing.find(({ name }) => name === each.name))
}

export const checkMissingVariables = ({
  options,
  variables: { missing, isRefusing },
}: Pick<UpRequest, 'options'> & { variables: VariableFacts }): UpVerdict[] => {
  const warnings = missing.map(({ name, env_file, is_set_empty: _, ...at }) => {
    const subject = env_file === undefined ? name : `${name} from ${env_file}`
    const message = `${subject} had a value in the deployed release, and has none now`
    return warning(formatProblem({ ...at, message }))
  })
  if (missing.length === 0 || options.yes || options.dryRun) return warnings
  const unset = missing.filter(({ is_set_empty }) => !is_set_empty)
  // `--yes` is no advice for this, since it also removes services.
  const otherwise = '; to deploy without a value on purpose, set an empty one'
  const question: Question = {
    type: 'question',
    text: `Deploy without ${listNames(missing)}?`,
    ifDeclined: toRefusal(missing),
    ifUnasked: isRefusing && unset.length > 0 ? toRefusal(unset, otherwise) : undefined,
  }
  return [...warnings, question]
}

const toRefusal = (refused: readonly MissingVariable[], otherwise = ''): CommandError => {
  const files = new Set(refused.map(({ env_file }) => env_file ?? '.env'))
  return new CommandError('failed', 'nothing was deployed', {
    hint: `set ${listNames(refused)} in ${[...files].join(' and ')}, and repeat the command${otherwise}`,
  })
}

const listNames = (missing: readonly MissingVariable[]): string =>
  missing.map(({ name }) => name).join(', ')
