// Keeps a checkout without its `.env` from deploying empty passwords unnoticed.

import { CommandError } from '../../../lib/command-error.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import type { Progress } from '../../../lib/terminal/progress.ts'
import { warn } from '../../../lib/terminal/screen.ts'
import type { LoadedProject } from '../../../spec/compose/load/open-project.ts'
import type { VariableNames } from '../../../spec/service/variable-names.ts'
import { formatProblem } from '../../../spec/yaml/config-error.ts'
import type { OperationContext } from '../../context.ts'
import type { ClusterConnection } from '../../images/cluster-images.ts'
import { keepsReleases } from '../../releases/read-releases.ts'
import { confirm } from '../../streams/confirm.ts'
import type { UpOptions } from '../options.ts'
import {
  findAlertSources,
  findDnsSources,
  findMissing,
  findServiceSources,
  type MissingVariable,
  mayMissVariables,
  toVariableNames,
  type VariableSources,
} from './variable-sources.ts'

export const withVariableNames = <Stored extends { variables?: VariableNames | undefined }>(
  stored: Stored,
  sources: VariableSources,
): Stored => {
  const variables = toVariableNames(sources)
  return variables.length > 0 ? { ...stored, variables } : stored
}

/** Names each variable once. The node is asked only if one can be missing. */
export const readMissingVariables = async (
  project: LoadedProject,
  selected: readonly string[],
  connection: Promise<ClusterConnection>,
): Promise<MissingVariable[]> => {
  const services = new Map(selected.map((name) => [name, findServiceSources(project, name)]))
  const projectWide = [findAlertSources(project), findDnsSources(project)]
  if (services.size === 0 || ![...services.values(), ...projectWide].some(mayMissVariables))
    return []
  const { host, cluster } = await connection
  if (!keepsReleases(cluster)) return []
  const { deployed } = await host.post(`/v1/projects/${project.name}/preview`, { services: {} })
  const namesOf = (owner?: string) =>
    deployed?.variables.flatMap(({ service, names }) => (service === owner ? names : []))
  const missing = [
    ...[...services].flatMap(([name, sources]) => findMissing(sources, namesOf(name))),
    ...projectWide.flatMap((sources) => findMissing(sources, namesOf())),
  ]
  return missing.filter((each) => each === missing.find(({ name }) => name === each.name))
}

/** Warns, and throws CommandError if a user at a terminal does not agree. */
export const confirmMissingVariables = async (
  missing: readonly MissingVariable[],
  { yes, dryRun }: UpOptions,
  progress: Progress,
  context: OperationContext,
): Promise<void> => {
  if (missing.length === 0) return
  progress.done()
  for (const { name, env_file, ...at } of missing) {
    const subject = env_file === undefined ? name : `${name} from ${env_file}`
    const message = `${subject} had a value in the deployed release, and has none now`
    warn(context.err, printable(formatProblem({ ...at, message })))
  }
  const names = printable(missing.map(({ name }) => name).join(', '))
  if (yes || dryRun || (await confirm(`Deploy without ${names}?`, context)) !== false) return
  // `--yes` is no advice for this, since it also removes services.
  const files = new Set(missing.map(({ env_file }) => env_file ?? '.env'))
  throw new CommandError('failed', 'nothing was deployed', {
    hint: `set ${names} in ${printable([...files].join(' and '))}, and repeat the command`,
  })
}
