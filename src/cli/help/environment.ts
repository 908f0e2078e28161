import { settingsHelp } from '../../spec/settings/settings-help.ts'

/** The variables that the `serfnode` command itself reads. */
export const CLI_VARIABLES: readonly [names: string, purpose: string][] = [
  ['DOCKER_HOST', 'the Docker engine, unless --host or --context is given'],
  ['DOCKER_CONTEXT', 'the Docker context; default: see docker context use'],
  ['XDG_CONFIG_HOME', 'where clusters are remembered; default: ~/.config'],
  ['NO_COLOR, FORCE_COLOR', 'turn colours off or on'],
  ['COLUMNS', "the width of tables; default: the terminal's"],
]

/** The text of `serfnode help environment`, wrapped at `width` columns. */
export const renderEnvironmentHelp = (width: number): string =>
  [
    'Variables of the serfnode command:',
    ...CLI_VARIABLES.map(([names, purpose]) => `  ${names.padEnd(23)}${purpose}`),
    '',
    'Variables of a node (docker run -e, serfnode run -e):',
    settingsHelp(width),
    '',
  ].join('\n')
