// Keeps a checkout without its `.env`, or a CI job without its secret, from deploying empty values.

import type { UpPreview } from '../../connect/api/routes.ts'
import { CommandError } from '../../lib/command-error.ts'
import { BACKUP_SERVICE } from '../../spec/service/backup.ts'
import { formatProblem } from '../../spec/yaml/config-error.ts'
import { refusal, type UpVerdict } from '../up/guards/verdict.ts'
import type { UpRequest } from '../up/request.ts'
import {
  findBackupSources,
  findMissing,
  findProjectSources,
  findServiceSources,
  type MissingVariable,
  mayMissVariables,
} from './variable-sources.ts'

/** The variables that had a value in the deployed release, each once. The node is asked only if there can be any. */
export const observeMissingVariables = async (
  { project, selected, options }: UpRequest,
  readStored: () => Promise<UpPreview | undefined>,
): Promise<MissingVariable[]> => {
  // In a dry run, each variable of the command would seem lost.
  if (project.source.skippedEnvCommand) return []
  const names = [...selected, ...(options.oneOff === undefined ? [] : [options.oneOff])]
  const services = names.map((name) => [name, findServiceSources(project, name)] as const)
  const projectWide = findProjectSources(project)
  if (![...services.map(([, sources]) => sources), projectWide].some(mayMissVariables)) return []
  const { services: deployed = [], variables = [] } = (await readStored())?.deployed ?? {}
  const isDeployed = (name: string) => deployed.some((each) => each.name === name)
  const namesOf = (owner: string) => variables.find(({ service }) => service === owner)?.names
  const all = variables.flatMap(({ names }) => names)
  // A backup job that 1.18.0 has stored lists no variables.
  const isBackupUnlisted = isDeployed(BACKUP_SERVICE) && !namesOf(BACKUP_SERVICE)
  const missing = [
    // A service that is new, or renamed, needs what the others have.
    ...services.flatMap(([name, own]) => findMissing(own, isDeployed(name) ? namesOf(name) : all)),
    ...findMissing(projectWide, [
      ...all.filter(({ env_file }) => env_file === undefined),
      ...(isBackupUnlisted ? findBackupSources(project).references : []),
    ]),
  ]
  return missing.filter((each) => each === missing.find(({ name }) => name === each.name))
}

export const refuseMissingVariables = ({
  options: { allowEmpty = [] },
  missingVariables,
}: Pick<UpRequest, 'options'> & { missingVariables: readonly MissingVariable[] }): UpVerdict[] => {
  const allowed = allowEmpty.flatMap((names) => names.split(','))
  const refused = missingVariables.filter(({ name }) => !allowed.includes(name))
  if (refused.length === 0) return []
  const lines = refused.map(({ name, env_file, ...at }) => {
    const subject = env_file === undefined ? name : `${name} from ${env_file}`
    const message = `${subject} had a value in the deployed release, and has none now`
    return formatProblem({ ...at, message })
  })
  const names = [...allowed, ...refused.map(({ name }) => name)].join(',')
  const hint = `nothing was deployed; set each value, and repeat the command\nto deploy without a value on purpose, run up with: --allow-empty ${names}`
  return [refusal(new CommandError('failed', lines.join('\n'), { hint }))]
}
