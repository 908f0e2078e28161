import { CommandError } from '../../lib/command-error.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import type { ComposeProject } from '../../spec/compose/model.ts'
import { type Finding, locateFinding } from '../../spec/compose/parse/context.ts'
import { findUnsupported } from '../../spec/compose/unsupported.ts'
import { ConfigError } from '../../spec/yaml/config-error.ts'
import { assertSelected, assertServicesExist } from '../project/select-services.ts'
import { parseScale, refuseCombination, type UpOptions } from './options.ts'
import { refusal, type UpVerdict } from './plan/verdict.ts'

export type HostNames = { self: string; hosts: readonly { id: string; name: string }[] }

export const checkFlags = (
  project: ComposeProject,
  selected: readonly string[],
  options: UpOptions,
): void => {
  refuseCombination(
    { '--no-recreate': options.recreate === false },
    {
      '--force-recreate': options.forceRecreate,
      '--always-recreate-deps': options.alwaysRecreateDeps,
      '--renew-anon-volumes': options.renewAnonVolumes,
    },
  )
  const scaled = (options.scale ?? []).map((text) => parseScale(text)[0])
  assertServicesExist(project, scaled)
  assertSelected(scaled, selected)
}

/** Refuses a project that uses what cannot be run. It may have only some of the `enabled` services. */
export const checkProject = (project: LoadedProject, enabled = project.services): void =>
  throwIfAny(project, findUnsupported(project, enabled))

export const throwIfAny = ({ source }: LoadedProject, findings: readonly Finding[]): void => {
  const problems = findings.map((finding) => locateFinding(finding, source.locate))
  if (problems.length > 0) throw new ConfigError(problems)
}

/** For advice. Without an id, it is the host of the command; a dry run may have none yet. */
export const nameHost = ({ self, hosts }: HostNames, hostId = self): string =>
  hosts.find(({ id }) => id === hostId)?.name ?? 'the machine of the engine'

/** `findPlace` names the host on which the volume or network with that key belongs. */
export const refuseMissingExternals = (
  project: ComposeProject,
  kind: 'volumes' | 'networks',
  existing: readonly { name: string }[],
  findPlace: (key: string) => string,
): UpVerdict[] =>
  Object.entries(project[kind] ?? {}).flatMap(([key, { name, external }]) => {
    if (!external || existing.some((other) => other.name === name)) return []
    const noun = kind.slice(0, -1)
    const create = `create it on ${findPlace(key)}: docker ${noun} create ${name}`
    const hint = kind === 'networks' ? `start the project that defines it, or ${create}` : create
    const message = `${kind}.${key}: there is no ${noun} ${name}`
    return refusal(new CommandError('usage', message, { hint }))
  })
