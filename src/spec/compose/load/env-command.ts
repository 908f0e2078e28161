// `x-serfnode.env_command`: which command a project names, and which variables its output gives.

import { ConfigError, type ConfigProblem, createDiagnostics } from '../../yaml/config-error.ts'
import { envCommand } from '../parse/command.ts'
import { toYamlValue } from '../parse/context.ts'
import { parseDotEnv } from './env-files.ts'
import { lookUpIn, type Variables } from './project-variables.ts'
import { childOf, type SourceLocation, type SourceNode, toComposeValue } from './source-node.ts'

export const ENV_COMMAND_PATH = ['x-serfnode', 'env_command']

export type EnvCommand = { words: readonly string[]; directory: string; at: SourceLocation }

/** Resolves to the variables of the command's output. Throws ConfigError if it fails. */
export type RunEnvCommand = (command: EnvCommand) => Promise<Variables>

/** Undefined if the key is absent or empty. */
export const findEnvCommandNode = (root: SourceNode): SourceNode | undefined => {
  const node = ENV_COMMAND_PATH.reduce<SourceNode | undefined>(childOf, root)
  return node && `${node.value ?? ''}`.trim() !== '' ? node : undefined
}

/** Throws ConfigError. */
export const toEnvCommand = (node: SourceNode, directory: string): EnvCommand => {
  const diagnostics = createDiagnostics()
  const context = { locate: () => node.at, diagnostics }
  const words = envCommand.read(toYamlValue(toComposeValue(node), ENV_COMMAND_PATH, context))
  diagnostics.throwIfAny()
  return { words: words ?? [], directory, at: node.at }
}

export const envCommandError = (at: SourceLocation, message: string): ConfigError =>
  new ConfigError([{ ...at, message: `${ENV_COMMAND_PATH.join('.')}: ${message}` }])

/** What `.env` would get a warning for is refused here, since it would deploy a damaged secret. */
export const parseCommandOutput = (text: string, { at }: EnvCommand, shell: Variables) => {
  const refuse = ({ line }: ConfigProblem): never => {
    // The parser's message could quote part of a password, as for `${NAME:?why}`.
    throw envCommandError(
      at,
      `line ${line} of its output: expected NAME=value, with single quotes around a value that has $ or quotes`,
    )
  }
  const diagnostics = { ...createDiagnostics(), problem: refuse, warning: refuse }
  const variables = parseDotEnv('', text, { lookup: lookUpIn(shell), diagnostics })
  if (variables.size === 0)
    throw envCommandError(at, 'it printed no variable, expected lines of NAME=value')
  return Object.fromEntries(variables)
}
