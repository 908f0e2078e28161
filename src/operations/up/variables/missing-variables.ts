// Keeps a checkout without its `.env` from deploying empty passwords unnoticed.

import { CommandError } from '../../../lib/command-error.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import type { Progress } from '../../../lib/terminal/progress.ts'
import { warn } from '../../../lib/terminal/screen.ts'
import type { LoadedProject } from '../../../spec/compose/load/open-project.ts'
import { VARIABLES_CAPABILITY } from '../../../spec/service/capabilities.ts'
import type { VariableNames } from '../../../spec/service/variable-names.ts'
import { MISSING_VARIABLES } from '../../../spec/settings/host-settings.ts'
import { formatProblem } from '../../../spec/yaml/config-error.ts'
import type { OperationContext } from '../../context.ts'
import { hasCapability } from '../../hosts/check-capabilities.ts'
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

/** Warns, and throws CommandError if a user at a terminal does not agree, or else the cluster refuses. */
export const confirmMissingVariables = async (
  missing: readonly MissingVariable[],
  { yes, dryRun }: UpOptions,
  { connection, progress }: { connection: Promise<ClusterConnection>; progress: Progress },
  context: OperationContext,
): Promise<void> => {
  if (missing.length === 0) return
  progress.done()
  for (const { name, env_file, is_set_empty: _, ...at } of missing) {
    const subject = env_file === undefined ? name : `${name} from ${env_file}`
    const message = `${subject} had a value in the deployed release, and has none now`
    warn(context.err, printable(formatProblem({ ...at, message })))
  }
  if (yes || dryRun) return
  const answer = await confirm(`Deploy without ${listNames(missing)}?`, context)
  const refused = answer === false ? missing : missing.filter(({ is_set_empty }) => !is_set_empty)
  if (answer || refused.length === 0) return
  if (answer === undefined && !(await isRefusedBy(await connection))) return
  // `--yes` is no advice for this, since it also removes services.
  const files = new Set(refused.map(({ env_file }) => env_file ?? '.env'))
  const otherwise =
    answer === false ? '' : '; to deploy without a value on purpose, set an empty one'
  throw new CommandError('failed', 'nothing was deployed', {
    hint: `set ${listNames(refused)} in ${printable([...files].join(' and '))}, and repeat the command${otherwise}`,
  })
}

const listNames = (missing: readonly MissingVariable[]): string =>
  printable(missing.map(({ name }) => name).join(', '))

const isRefusedBy = async ({ host, cluster }: ClusterConnection): Promise<boolean> =>
  cluster.hosts.some(
    (each) => each.id === cluster.self && hasCapability(each, VARIABLES_CAPABILITY),
  ) && (await host.get('/v1/settings')).settings[MISSING_VARIABLES] === 'refuse'
