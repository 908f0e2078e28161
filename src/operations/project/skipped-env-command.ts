// For the commands that read a project without running its `env_command`.

import { warn } from '../../lib/terminal/screen.ts'
import { placeholderFor } from '../../spec/compose/load/command-variables.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import {
  entriesOf,
  isListNode,
  itemsOf,
  type SourceNode,
  textOf,
} from '../../spec/compose/load/source-node.ts'
import type { ComposeService } from '../../spec/compose/model.ts'
import type { ProjectContext } from './project-files.ts'

export const warnOfSkippedCommand = (
  { source }: LoadedProject,
  { err }: Pick<ProjectContext, 'err'>,
  consequence: string,
): void => {
  if (source.skippedEnvCommand) warn(err, `x-serfnode.env_command was not run, so ${consequence}`)
}

/** For a dry run: fills in the secrets that lack a value, and drops the keys of routes that parse one. */
export const withPlaceholderSecrets = (project: LoadedProject): LoadedProject => {
  const { source, secrets = {}, configs = {}, services } = project
  if (!source.skippedEnvCommand) return project
  const placeholders = [...Object.values(secrets), ...Object.values(configs)].flatMap(
    ({ environment: name }) =>
      name && !source.variables[name] ? [[name, placeholderFor(name)] as const] : [],
  )
  const isReadable = (secret = ''): boolean =>
    !placeholders.some(([name]) => name === secrets[secret]?.environment)
  const withReadableRoutes = (service: ComposeService): ComposeService => {
    const ingress = service['x-serfnode']?.ingress?.map(({ basic_auth, certificate, ...rest }) => ({
      ...rest,
      ...(basic_auth && isReadable(basic_auth) && { basic_auth }),
      ...(certificate && isReadable(certificate) && { certificate }),
    }))
    return ingress ? { ...service, 'x-serfnode': { ...service['x-serfnode'], ingress } } : service
  }
  return {
    ...project,
    services: Object.fromEntries(
      Object.entries(services).map(([name, service]) => [name, withReadableRoutes(service)]),
    ),
    source: { ...source, variables: { ...source.variables, ...Object.fromEntries(placeholders) } },
  }
}

/** Whether a build of these services takes a variable that the shell does not set. */
export const mayBuildNeedCommand = (
  { source, services, secrets }: LoadedProject,
  names: readonly string[],
  { env }: Pick<ProjectContext, 'env'>,
): boolean => {
  if (!source.skippedEnvCommand) return false
  const all = { ...source.inactiveServices, ...services }
  const built = new Set(names)
  const used: string[] = []
  // A set also iterates over what is added meanwhile.
  for (const name of built) {
    const { secrets: references = [], additional_contexts = {} } = all[name]?.build ?? {}
    for (const context of Object.values(additional_contexts))
      if (context.startsWith('service:')) built.add(context.slice('service:'.length))
    const args = source.nodeAt(['services', name, 'build', 'args'])
    used.push(
      ...listVariables(source.nodeAt(['services', name, 'build'])),
      ...entriesOf(args).flatMap(([key, { value }]) => (value === null ? key : [])),
      ...itemsOf(args).flatMap((item) => /^[^=]+$/.exec(textOf(item)) ?? []),
      ...references.flatMap((secret) => secrets?.[secret.source]?.environment ?? []),
    )
  }
  return used.some((name) => env[name] === undefined && !name.startsWith('COMPOSE_'))
}

const listVariables = (node: SourceNode | undefined): string[] => {
  const children = isListNode(node) ? itemsOf(node) : entriesOf(node).map(([, child]) => child)
  return [...(node?.variables?.keys() ?? []), ...children.flatMap(listVariables)]
}
