import { mute, warn } from '../../lib/terminal/screen.ts'
import { writeOutput } from '../../lib/write-output.ts'
import {
  chooseFolder,
  noFileError,
  requireProject,
  toLoadOptions,
} from '../../operations/project/find-project.ts'
import { withProjectFiles } from '../../operations/project/project-files.ts'
import { findShellFolder } from '../../operations/project/shell-folder.ts'
import { warnOfSkippedCommand } from '../../operations/project/skipped-env-command.ts'
import { checkProject } from '../../operations/up/request.ts'
import { asMapping, type ComposeMapping } from '../../spec/compose/compose-value.ts'
import type { LoadedProject, ProjectSelection } from '../../spec/compose/load/open-project.ts'
import { readRawModel } from '../../spec/compose/load/raw-model.ts'
import { findVariableUses } from '../../spec/compose/variable-uses.ts'
import type { CommandContext } from '../command.ts'
import { escapeDollars, formatModel } from './format-model.ts'
import { formatVariables } from './format-variables.ts'
import { listEnvironment, listHashes, listImages, listServices, sortedKeys } from './listings.ts'
import type { ConfigOptions } from './options.ts'

/** `command` is how the user called it, for hints. */
type Invocation = { options: ConfigOptions; context: CommandContext; command: string }

export const printConfig = async (invocation: Invocation): Promise<void> => {
  const { options, context } = invocation
  // Behind a symlink the engine is asked, but this command also works without one.
  const silent = { ...context, err: mute(context.err) }
  const cwd = await chooseFolder(options, silent).catch(() => findShellFolder(context))
  const text = await render({ ...invocation, context: { ...context, cwd } })
  if (!options.quiet) await writeOutput([Buffer.from(text)], options.output ?? '-', context)
}

const render = async (invocation: Invocation): Promise<string> => {
  const { names, format, variables, interpolate, envResolution } = invocation.options
  const lines = await list(invocation)
  if (lines) return lines.map((line) => `${line}\n`).join('')
  if (variables) return formatVariables(findVariableUses(await loadRaw(invocation)), format)
  if (!interpolate) return formatModel(await loadRaw(invocation), format)
  const selection = { services: names, dropsOthers: true, skipsEnvFiles: !envResolution }
  const { source: _, ...model } = await load(invocation, selection)
  return formatModel(escapeDollars(model), format)
}

/** Undefined if no list is asked for. Of several, Compose prints the first in this order. */
const list = async (invocation: Invocation): Promise<string[] | undefined> => {
  const { options } = invocation
  const loadAll = () => load(invocation, { skipsEnvFiles: true })
  const loadNamed = () =>
    load(invocation, { services: options.names, dropsOthers: true, skipsEnvFiles: true })
  if (options.services && !options.interpolate)
    return sortedKeys(asMapping((await loadRaw(invocation))['services']))
  if (options.services) return listServices(await loadAll())
  if (options.volumes) return sortedKeys((await loadAll()).volumes)
  if (options.networks) return sortedKeys((await loadAll()).networks)
  if (options.hash) return loadHashes(invocation, options.hash)
  if (options.profiles) return [...(await loadNamed()).source.profiles].sort()
  if (options.images) return listImages(await loadNamed())
  if (options.environment) return listEnvironment(await loadNamed())
  return undefined
}

const loadHashes = async (invocation: Invocation, requested: string): Promise<string[]> => {
  const services = requested === '*' ? undefined : requested.split(',')
  const skipsEnvFiles = !invocation.options.envResolution
  const project = await load(invocation, { services, skipsEnvFiles })
  return listHashes(project, services ?? Object.keys(project.services))
}

const load = async (
  { options, context, command }: Invocation,
  selection: ProjectSelection,
): Promise<LoadedProject> => {
  const project = await requireProject(options, context, command, selection)
  warnOfSkippedCommand(project, context, 'the values that it supplies are missing and unchecked')
  checkProject(project)
  return project
}

const loadRaw = async ({ options, context, command }: Invocation): Promise<ComposeMapping> => {
  if (options.names.length > 0)
    warn(context.err, 'services cannot be selected before interpolation; using all of them')
  const model = await withProjectFiles(context, (files) =>
    readRawModel({ ...files, ...toLoadOptions(options) }),
  )
  if (model) return model
  throw noFileError(command)
}
